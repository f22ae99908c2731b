// SettingSourcesTests: flags, environment variables and the configuration file, and their precedence.

import ArgumentParser
import Support
import Testing

@testable import exnode

@Suite struct SettingSourcesTests {
  private func merge(
    flags: [SettingName: String] = [:], environment: [String: String] = [:], file: String = ""
  ) throws -> SettingSources {
    let text = try PlainText(utf8(file))
    var environment = environment
    environment["EXNODE_CONFIG"] = "node.conf"
    return try SettingSources(flags: flags, environment: environment) { _ in text }
  }

  /// Returns the errors that `exnode config check` finds in a file.
  private func check(_ file: String, flags: [SettingName: String] = [:]) throws -> [SettingError] {
    var errors: [SettingError] = []
    _ = ConfigCheck.validate(try parseSources(file, flags: flags), &errors)
    return errors
  }

  @Test func `a flag overrides the environment, which overrides the file`() throws {
    let sources = try merge(
      flags: [.id: "1"], environment: ["EXNODE_ID": "2", "EXNODE_DATA_DIR": "/env"],
      file: "id = 3\ndata-dir = /file\nzone = a")
    #expect(sources[.id] == SettingValue(name: .id, text: "1", origin: "--id"))
    #expect(
      sources[.dataDirectory]
        == SettingValue(name: .dataDirectory, text: "/env", origin: "EXNODE_DATA_DIR"))
    #expect(
      sources[.zone] == SettingValue(name: .zone, text: "a", origin: "node.conf line 3", line: 3))
    #expect(sources[.priority] == nil)
  }

  @Test func `an empty variable counts as unset, but an empty flag overrides the file`() throws {
    #expect(try merge(environment: ["EXNODE_ZONE": ""], file: "zone = a")[.zone]?.text == "a")
    #expect(try merge(flags: [.zone: ""], file: "zone = a")[.zone]?.text == "")
  }

  @Test func `every setting has a flag of the same name`() throws {
    let arguments: [String] = SettingName.allCases.flatMap { ["--" + $0.rawValue, $0.rawValue] }
    let values = try NodeFlags.parse(arguments).values
    for name in SettingName.allCases { #expect(values[name] == name.rawValue) }
  }

  @Test func `a variable name is the flag in upper case with underscores`() {
    #expect(SettingName.rawRequests.variable == "EXNODE_RAW_REQUESTS_PER_5_MINUTES")
  }

  @Test func `a file may have a byte-order mark, CRLF, comments and upper-case keys`() throws {
    let sources = try merge(file: "\u{FEFF}# node 1\r\nDATA_DIR = \"/a b\"  # data\r\n")
    #expect(sources[.dataDirectory]?.text == "/a b")
  }

  @Test(arguments: [
    ("data-dri = x", "node.conf line 1: unknown setting 'data-dri'; did you mean 'data-dir'?"),
    ("id = 1\nID = 2", "node.conf line 2: 'id' is given twice"),
    ("\njust words", "node.conf line 2: expected 'key = value'"),
    ("qqqqqqqq = 1\njust words", "node.conf line 1: unknown setting 'qqqqqqqq'"),
  ])
  func `the first invalid line is reported with its number`(file: String, message: String) {
    #expect(errorMessage { try merge(file: file) } == message)
  }

  @Test func `a configuration file cannot include another`() {
    let message = errorMessage { try merge(file: "config = other.conf") }
    #expect(message?.contains("unknown setting 'config'") == true)
  }

  @Test func `a missing required setting is named with its flag and variable`() {
    let message = errorMessage { try NodeSettings(try merge()) }
    #expect(message == "--data-dir is missing (or EXNODE_DATA_DIR)")
  }

  @Test func `the configuration check reports every invalid setting with its line`() throws {
    let errors = try check("priority = 256\nzone = a\nlog-level = loud\nclient-listen = nowhere")
    #expect(errors.compactMap(\.line).sorted() == [1, 3, 4])
    #expect(errors.count == 3)
  }

  @Test func `the configuration check omits errors that only follow from another`() throws {
    let errors = try check("history-archive = bucket\nhistory-archive-mib = 5")
    #expect(errors.map(\.line) == [1])
  }

  @Test func `the configuration check gives the line of a file that cannot be read`() throws {
    // The zone is also the name of the missing logo, so only the error itself can identify the setting.
    let errors = try check("zone = /nowhere/logo.svg\nweb-logo = /nowhere/logo.svg\nslow-ms = x")
    #expect(errors.compactMap(\.line).sorted() == [2, 3])
    #expect(
      errors.contains {
        $0.description.hasPrefix("node.conf line 2: web-logo: cannot read the logo")
      })
  }

  @Test func `the configuration check gives the line of peers without ids`() throws {
    let errors = try check("peers = node1:9081,node2:9081\nlog-level = loud")
    #expect(errors.compactMap(\.line).sorted() == [1, 2])
  }

  @Test func `the configuration check names a flag once`() throws {
    let errors = try check("", flags: [.peerListen: "0.0.0.0:9081"])
    #expect(
      errors.map { $0.description.split(separator: " ").prefix(2) } == [
        ["--peer-listen", "0.0.0.0:9081"]
      ])
  }

  @Test func `the configuration check finds listeners that share a port`() throws {
    let errors = try check("client-listen = 0.0.0.0:7081")
    #expect(errors.count == 1)
    #expect(errors.first?.description.contains("use the same port") == true)
    #expect(try check("client-listen = 127.0.0.2:7081").isEmpty)
    #expect(try check("client-listen = 127.0.0.1:0\nadmin-listen = 127.0.0.1:0").isEmpty)
  }

  @Test func `effective settings show each value with its source`() throws {
    let lines = try parseSettings("priority = 7").effectiveLines
    #expect(lines.contains("priority = 7  # node.conf line 1"))
    #expect(lines.contains("events-days = 7  # default"))
    #expect(lines.contains("# zone is not set"))
    #expect(lines.contains("# data-dir is not set: pass it when starting the node"))
  }

  @Test func `effective settings are a valid configuration file with the same values`() throws {
    let lines = try parseSettings("").effectiveLines
    let again = try parseSettings(lines.joined(separator: "\n")).effectiveLines
    #expect(again.map { $0.prefix { $0 != "#" } } == lines.map { $0.prefix { $0 != "#" } })
  }
}
