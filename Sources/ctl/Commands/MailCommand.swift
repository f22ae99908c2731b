// MailCommand: sends a test email.
// Not here: the email templates (CustomerAPI).

import ArgumentParser

struct MailCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "mail", abstract: "Test email delivery.", subcommands: [Test.self])

  struct Test: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "test",
      abstract: "Send a test email and report whether the mail server accepted it.")
    @Argument(help: "The recipient's email address.") var address: String
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(
        .post("mail/test", isIdempotent: false) { $0.field("address", address) },
        table: { response in
          let warning = response["warning"]?.text.map { "\nWarning: \($0)." } ?? ""
          return
            """
            The mail server accepted a message to \(response.cell("address")). Check that \
            inbox.\(warning)
            """
        })
    }
  }
}
