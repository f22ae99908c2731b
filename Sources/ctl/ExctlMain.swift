// ExctlMain: the entry point of exctl, the operator CLI. It calls the admin API or reads a stopped
// node's files.
//
// Not here: business rules (Engine, behind the admin API).

import ArgumentParser
import CLinux
import Glibc
import Support

/// The root command.
@main struct Exctl: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "exctl",
    abstract: "Administer a Castle cluster.",
    discussion: """
      Most subcommands call the admin API of any node in --admin-urls (or CASTLE_ADMIN_URLS), \
      and authenticate with --admin-token-file (or CASTLE_ADMIN_TOKEN_FILE). With '-o json', a \
      command prints one JSON value: the result, or an object with an 'error' field. Commands \
      that stream records print JSON Lines.

      A subcommand that changes a setting shows it when you pass no value. If two operators \
      change the same setting at once, the later change wins.

      \(ExitStatus.help)
      """,
    version: ProductVersion.current,
    subcommands: [
      StatusCommand.self, HealthCommand.self, ChecklistCommand.self, LeaderCommand.self,
      MemberCommand.self,
      VerifyCommand.self, AccountCommand.self,
      KeyCommand.self, DepositCommand.self, WithdrawalCommand.self, TransferCommand.self,
      CorrectCommand.self, BankCommand.self, UnassignedCommand.self, DebtCommand.self,
      ReversalCommand.self, ConnectorCommand.self, AssetCommand.self, SettingsCommand.self,
      SymbolCommand.self, LogCommand.self, SnapshotCommand.self, RecoverCommand.self,
      RestoreStepsCommand.self,
      GenesisCommand.self, EventsCommand.self, LoginCommand.self, LogoutCommand.self,
      WhoamiCommand.self, AcceptCommand.self, UserCommandGroup.self, PolicyCommand.self,
      ProposalCommand.self,
      ServiceCommand.self, OrderCommand.self, AuditCommand.self, NetworkCommand.self,
      WithdrawalLimitCommand.self, AddressCommand.self, ReportCommand.self, DemoCommand.self,
      MailCommand.self, NoticeCommand.self, NodeCommand.self, DebugCommand.self, BackupCommand.self,
      ReservesCommand.self,
    ])

  static func main() {
    cl_report_crashes("exctl", ProductVersion.current)
    let arguments = reordered(Array(CommandLine.arguments.dropFirst()))
    do {
      var command = try parseAsRoot(arguments)
      try command.run()
    } catch let failure as CtlFailure {
      fail(arguments, "\(failure)", errorCode: failure.errorCode, failure.code)
    } catch {
      let code = exitCode(for: error)
      guard code == .validationFailure else { exit(withError: error) }
      if let suggestion = CommandSuggestion.message(for: arguments) {
        fail(arguments, suggestion, errorCode: nil, code.rawValue)
      }
      let reason =
        message(for: error).split(separator: "\n").first.map { String($0) } ?? "invalid usage"
      OutputOptions.showFailure(arguments, reason, errorCode: nil)
      exit(withError: error)
    }
  }

  private static func fail(
    _ arguments: [String], _ reason: String, errorCode: String?, _ code: Int32
  ) -> Never {
    OutputOptions.showFailure(arguments, reason, errorCode: errorCode)
    printError("exctl: \(reason)\n")
    Glibc.exit(code)
  }

  /// Moves options that precede the subcommand, as in `exctl -o json status`, to the end, where the
  /// parser expects them.
  static func reordered(_ arguments: [String]) -> [String] {
    let withValue: Set<String> = [
      "-o", "--output", "--admin-urls", "--admin-token-file", "--ca", "--timeout", "--code",
    ]
    var leading = 0
    while leading < arguments.count, arguments[leading].hasPrefix("-") {
      let name = arguments[leading].prefix { $0 != "=" }
      guard withValue.contains(String(name)) else { break }
      leading += name.count < arguments[leading].count ? 1 : 2
    }
    guard leading < arguments.count else { return arguments }
    return Array(arguments[leading...] + arguments[..<leading])
  }
}

/// Writes a line to standard error.
func printError(_ line: String) {
  let bytes = Array(line.printable.utf8)
  _ = write(STDERR_FILENO, bytes, bytes.count)
}
