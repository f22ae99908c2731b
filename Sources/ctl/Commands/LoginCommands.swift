// LoginCommands: the login, logout, whoami and accept subcommands.
//
// Not here: managing other users (UserCommands), storing the session (SessionFile).

import ArgumentParser
import Glibc
import Support

struct LoginCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "login", abstract: "Log in as an operator.",
    discussion: """
      Prompts for your name, password and authenticator code. The session is saved in the \
      --admin-token-file, where other commands find it. It expires after 15 idle minutes, or \
      after 12 hours at most.
      """)
  @Argument(help: "Your login name.") var name: String?
  @OptionGroup var cluster: ClusterOptions

  func run() throws {
    let file = try SessionFile(try cluster.tokenFile())
    let client = try cluster.client(token: "")
    let name = try name ?? Terminal.prompt("Name")
    let password = try Terminal.prompt("Password", isSecret: true)
    let code = try cluster.code ?? Terminal.prompt("Authenticator code")
    let response = try client.send(
      .post("login", isIdempotent: false) { w in
        w.field("name", name)
        w.field("password", password)
        w.field("code", code)
      })
    guard let token = response["token"]?.text else {
      throw CtlFailure("the response has no session token")
    }
    try file.write(token)
    let shown = response.picking(["person": "person", "roles": "roles", "ends": "ends"])
    cluster.printing.show(shown) {
      "Logged in as \(name) (\(response.cell("roles"))) until \(response.time("ends")) at the latest."
    }
  }
}

struct LogoutCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "logout", abstract: "End your session.")
  @OptionGroup var cluster: ClusterOptions

  func run() throws {
    let file = try SessionFile(try cluster.tokenFile())
    do {
      _ = try cluster.client().send(.post("logout") { _ in })
    } catch let failure as CtlFailure where failure.errorCode == "login" {
      // The session had already expired.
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
    try cluster.show(.get("whoami")) { response in
      guard response["person"]?.integer != nil else { return "the admin token" }
      return "\(response.cell("name")) (\(response.cell("roles"))) until \(response.time("ends"))"
    }
  }
}

struct AcceptCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "accept", abstract: "Accept an invitation or a password reset link.",
    discussion: """
      Prompts for a password of at least 15 characters, shows the secret for your \
      authenticator app, and prompts for a code from the app. Without a terminal, it exits \
      after showing the secret; run it again with --setup and --code to finish.
      """)
  @Argument(help: "The invitation or password reset link.") var link: String
  @Option(help: "The 'setup' value that the first run printed.") var setup: String?
  @OptionGroup var cluster: ClusterOptions

  func run() throws {
    let client = try cluster.client(token: "")
    let password = try Terminal.prompt("New password", isSecret: true)
    if Terminal.isInteractive {
      guard try Terminal.prompt("Repeat the password", isSecret: true) == password else {
        throw CtlFailure("the passwords do not match")
      }
    }
    var response = try send(client, password, setup: setup, code: cluster.code)
    if response["setup"] != nil {
      guard Terminal.isInteractive else { return cluster.printing.show(response) }
      response = try confirm(response, client, password)
    }
    cluster.printing.show(response) {
      let codes = response["recoveryCodes"]?.texts ?? []
      let name = response.cell("name")
      guard !codes.isEmpty else {
        return "The password of \(name) has been changed. Log in with the new password."
      }
      return """
        Save these recovery codes; they are shown only once. Each replaces one authenticator code.
          \(codes.joined(separator: "\n  "))
        Welcome, \(name). Log in with: exctl login \(name)
        """
    }
  }

  /// Shows the authenticator secret, and prompts until the user enters a valid code.
  private func confirm(
    _ shown: JSONValue, _ client: AdminClient, _ password: String
  ) throws -> JSONValue {
    Terminal.write(
      """
      \(Terminal.qrCode(of: shown["qr"]?.texts ?? []))
      Scan this QR code with your authenticator app, or enter this secret: \(shown.cell("secret"))

      """)
    while true {
      let code = try Terminal.prompt("Authenticator code")
      do {
        return try send(client, password, setup: shown["setup"]?.text, code: code)
      } catch let failure as CtlFailure where failure.errorCode == "input" {
        printError("\(failure)\n")
      }
    }
  }

  private func send(
    _ client: AdminClient, _ password: String, setup: String?, code: String?
  ) throws -> JSONValue {
    // The token is the last part of the link.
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
