// CommandLineTests: option order, spelling suggestions and invalid usage. No command is run.

import Testing

@testable import exctl

@Suite struct CommandLineTests {
  private func words(_ line: String) -> [String] { line.split(separator: " ").map(String.init) }

  @Test func `shared options may precede the subcommand`() {
    let cases = [
      "-o json status": "status -o json",
      "--timeout=5 --ca ca.pem account show a": "account show a --timeout=5 --ca ca.pem",
      "status -o json": "status -o json", "--help status": "--help status", "-o": "-o", "": "",
    ]
    for (typed, parsed) in cases { #expect(Exctl.reordered(words(typed)) == words(parsed)) }
  }

  @Test func `JSON output is recognised on an invalid command line`() {
    for line in ["nonsense -o json", "--output json", "--output=json", "-o=json"] {
      #expect(OutputOptions.wantsJSON(words(line)), "\(line)")
    }
    for line in ["status -o", "account show json", "-o table json"] {
      #expect(!OutputOptions.wantsJSON(words(line)), "\(line)")
    }
  }

  @Test func `a misspelled subcommand gets a suggestion`() {
    #expect(
      CommandSuggestion.message(for: ["stauts"])
        == "unknown command 'exctl stauts'; did you mean 'exctl status'?")
    #expect(
      CommandSuggestion.message(for: ["symbol", "HALT"])?.hasSuffix("'exctl symbol halt'?") == true)
    #expect(
      CommandSuggestion.message(for: ["backup", "everything"])?.hasSuffix(
        "expected one of: run, once, journal, restore-journal") == true)
  }

  @Test(arguments: [
    "", "status", "help stauts", "--versoin", "symbol halt lsit", "deposit alice", "settings level",
  ])
  func `arguments, options and aliases get no suggestion`(line: String) {
    #expect(CommandSuggestion.message(for: words(line)) == nil)
  }

  @Test func `invalid usage names the problem and exits with 64`() throws {
    let cases = [
      "backup run --to b --every 2d --keep 3d": "--keep 3d is too short for --every 2d",
      "backup once --to b --every soon": "'soon' is invalid for '--every",
      "snapshot save --mib-per-second 0": "from 1 to 16384",
      "snapshot restore b --data-dir d --id 0": "--id must be above 0",
      "snapshot restore b --data-dir d --id 1 --to-time noon": "not 'noon'",
      "snapshot restore b --data-dir d --id 1 --to-index 5 --to-time 2030-01-01T00:00":
        "cannot be combined",
      "status --timeout 0": "--timeout must be above 0",
      "status --timeout nan": "--timeout must be above 0",
      "people require maybe": "'maybe' is invalid",
      "order cancel": "specify --account, --symbol or both",
      "key create a --read-only --permission trade": "cannot be combined",
      "person invite a": "specify either --role",
      "notice text": "--until is required",
      "allowance BTC --level 1": "an amount for each level",
    ]
    for (line, problem) in cases {
      let error = try #require(throws: (any Error).self, "\(line)") {
        try Exctl.parseAsRoot(words(line))
      }
      #expect(Exctl.message(for: error).contains(problem), "\(line)")
      #expect(Exctl.exitCode(for: error).rawValue == 64, "\(line)")
    }
  }

  @Test func `backups are daily and kept for 30 days by default`() throws {
    let plan = try BackupPlan.parse(["--to", "b"])
    #expect(plan.every.seconds == day)
    #expect(plan.keep.seconds == 30 * day)
    #expect(try BackupPlan.parse(words("--to b --every 1d --keep 48h")).keep.seconds == 2 * day)
  }

  @Test func `a switch is on or off`() throws {
    #expect(try PolicyCommand.Require.parse(["off"]).state == .off)
    #expect(try UserCommandGroup.Watch.parse(["ada"]).state == .on)
  }
}
