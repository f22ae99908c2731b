// MailCommand: whether mails arrive.
// Not here: which mails there are (Gateway's Letters).

import ArgumentParser

struct MailCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "mail", abstract: "Look whether mails arrive.", subcommands: [Test.self])

  struct Test: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Send a mail now, and say whether the mail server took it.")
    @Argument(help: "An e-mail address.") var address: String
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(
        .post("mail/test", isIdempotent: false) { $0.field("address", address) },
        table: { answer in
          let warning = answer["warning"]?.text.map { "\nWarning: \($0)." } ?? ""
          return
            "The mail server has taken a mail to \(answer.cell("address")). Look there.\(warning)"
        })
    }
  }
}
