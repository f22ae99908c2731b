// LoginCommands: who is at the keyboard: login, logout, whoami, and accepting a link.
//
// Not here: other people (PersonCommands), where the login is kept (SessionFile).

import ArgumentParser
import Gateway
import Glibc

struct LoginCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "login", abstract: "Log in as an operator.",
    discussion: """
      Asks for name, password and code. The file of --admin-token-file then holds the login, and every other command \
      uses it. It ends after 15 minutes without a command, and after 12 hours.
      """)
  @Argument(help: "Your login name.") var name: String?
  @OptionGroup var cluster: ClusterOptions

  func run() throws {
    let file = try SessionFile(try cluster.tokenFile())
    let client = try cluster.client(token: "")
    let name = try name ?? Terminal.ask("Name")
    let password = try Terminal.ask("Password", isSecret: true)
    let code = try cluster.code ?? Terminal.ask("Code")
    let answer = try client.send(
      .post("login", isIdempotent: false) { w in
        w.field("name", name)
        w.field("password", password)
        w.field("code", code)
      })
    guard let token = answer["token"]?.text else { throw CtlFailure("the answer has no login") }
    try file.write(token)
    let shown = answer.picking(["person": "person", "roles": "roles", "ends": "ends"])
    cluster.printing.show(shown) {
      "Logged in as \(name) (\(answer.cell("roles"))) until \(answer.time("ends")) at the latest."
    }
  }
}

struct LogoutCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "logout", abstract: "End your login.")
  @OptionGroup var cluster: ClusterOptions

  func run() throws {
    let file = try SessionFile(try cluster.tokenFile())
    do {
      _ = try cluster.client().send(.post("logout") { _ in })
    } catch let failure as CtlFailure where failure.refusal == "login" {
      // It had ended by itself.
    }
    try file.clear()
    cluster.printing.show(.object([])) { "Logged out." }
  }
}

struct WhoamiCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "whoami", abstract: "Show who is logged in.")
  @OptionGroup var cluster: ClusterOptions

  func run() throws {
    try cluster.show(.get("whoami")) { answer in
      guard answer["person"]?.integer != nil else { return "the admin token" }
      return "\(answer.cell("name")) (\(answer.cell("roles"))) until \(answer.time("ends"))"
    }
  }
}

struct AcceptCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "accept", abstract: "Accept an invitation, or a link for another password.",
    discussion: """
      Asks for a password of 15 characters or more, shows the second factor for your authenticator app, and asks for a \
      code of that app. Without a terminal it ends after the second factor is shown: --setup and --code go on.
      """)
  @Argument(help: "The link that you were given.") var link: String
  @Option(help: "What the first step has shown as 'setup'.") var setup: String?
  @OptionGroup var cluster: ClusterOptions

  func run() throws {
    let client = try cluster.client(token: "")
    let password = try Terminal.ask("New password", isSecret: true)
    if Terminal.isThere {
      guard try Terminal.ask("The same again", isSecret: true) == password else {
        throw CtlFailure("the two passwords differ")
      }
    }
    var answer = try send(client, password, setup: setup, code: cluster.code)
    if answer["setup"] != nil {
      guard Terminal.isThere else { return cluster.printing.show(answer) }
      answer = try confirm(answer, client, password)
    }
    cluster.printing.show(answer) {
      let codes = answer["recoveryCodes"]?.texts ?? []
      let name = answer.cell("name")
      guard !codes.isEmpty else { return "The new password of \(name) counts. Log in with it." }
      return """
        Write these down: each logs you in once if you lose your app. They are shown this once.
          \(codes.joined(separator: "\n  "))
        Welcome, \(name). Log in with: exctl login \(name)
        """
    }
  }

  /// Shows the second factor, and asks until a code of it comes.
  private func confirm(
    _ shown: JSONValue, _ client: AdminClient, _ password: String
  ) throws -> JSONValue {
    Terminal.write(
      """
      \(Terminal.picture(of: shown["qr"]?.texts ?? []))
      Scan this with your authenticator app, or type into it: \(shown.cell("secret"))

      """)
    while true {
      let code = try Terminal.ask("Code")
      do {
        return try send(client, password, setup: shown["setup"]?.text, code: code)
      } catch let failure as CtlFailure where failure.refusal == "input" {
        complain("\(failure)\n")
      }
    }
  }

  private func send(
    _ client: AdminClient, _ password: String, setup: String?, code: String?
  ) throws -> JSONValue {
    // What stands before the token is an address.
    let token = link.split { $0 == "#" || $0 == "=" }.last.map(String.init) ?? ""
    return try client.send(
      .post("accept", isIdempotent: false) { w in
        w.field("token", token)
        w.field("password", password)
        if let setup { w.field("setup", setup) }
        if let code { w.field("code", code) }
      })
  }
}

extension JSONValue {
  /// A member in microseconds as people read it.
  func time(_ name: String) -> String {
    self[name]?.integer.map { $0 == 0 ? "-" : CivilTime.text($0) + " UTC" } ?? "-"
  }
}
