// OutputTests: tables, JSON output and the escaping of text for a terminal.

import Support
import Testing

@testable import exctl

@Suite struct OutputTests {
  @Test func `columns fit their widest cell, and the last is not padded`() {
    var table = Table("ID", "NAME", "NOTE")
    table.add("1234", "Zoë", "x")
    table.add("5")
    #expect(table.text == "ID    NAME  NOTE\n1234  Zoë   x\n5")
    #expect(Table("A", "B").text == "A  B")
  }

  @Test func `a cell is never empty`() throws {
    let cases = [
      "null": "-", #""""#: "-", "[]": "-", "true": "yes", "false": "no", "1.50": "1.50",
      #"["a",1]"#: "a,1", #"{"a":1,"b":null}"#: "a=1 b=-",
    ]
    for (text, cell) in cases { #expect(try json(text).cell == cell) }
    #expect(try json("{}").cell("missing") == "-")
  }

  @Test func `a user's text cannot control the terminal or add a row`() {
    let cases = [
      "\u{1B}[2J": #"\u001b[2J"#, "a\r\nb": #"a\u000d\u000ab"#, "\u{7F}\u{9B}": #"\u007f\u009b"#,
      "\u{202E}abc": #"\u202eabc"#, "\u{2028}": #"\u2028"#, "Zoë 城 🏰": "Zoë 城 🏰",
    ]
    for (text, shown) in cases { #expect(JSONValue.string(text).cell == shown) }
    #expect("a\tb\r\n".printable == "a\tb\\u000d\n")
  }

  @Test func `JSON output keeps the order of fields and the digits of numbers`() throws {
    let value = try json(#"{"z":[18446744073709551615,1.10],"a":{},"m":[]}"#)
    let expected = """
      {
        "z": [
          18446744073709551615,
          1.10
        ],
        "a": {},
        "m": []
      }
      """
    #expect(value.indented() == expected)
  }

  @Test func `escaping JSON output does not change its value`() throws {
    let text = "\"\\\n\u{1B}\u{9B}\u{202E}🏰"
    let value = JSONValue.object([JSONValue.Field(text, .string(text))])
    let output = value.indented()
    #expect(output.printable == output)
    #expect(try json(output) == value)
  }

  @Test func `a time is shown in UTC, or as a dash if unset`() throws {
    let value = try json(#"{"set":1893456000000000,"unset":0}"#)
    #expect(value.time("set") == "2030-01-01 00:00:00 UTC")
    #expect(value.time("unset") == "-")
    #expect(value.time("missing") == "-")
  }

  @Test func `a notice shows whether it reports maintenance`() throws {
    func line(stops: Bool) throws -> String {
      NoticeCommand.line(
        try json(#"{"notice":{"text":"Upgrade","begins":1,"ends":2,"stops":\#(stops)}}"#))
    }
    #expect(try line(stops: true).hasSuffix("UTC (maintenance): Upgrade"))
    #expect(try line(stops: false).hasSuffix("UTC: Upgrade"))
    #expect(NoticeCommand.line(try json(#"{"notice":null}"#)) == "No notice is set.")
  }

  @Test func `an invitation says how to use its link`() throws {
    func text(link: String) throws -> String {
      UserCommandGroup.link(try json(#"{"name":"ada","starts":1,"ends":2,"link":\#(link)}"#))
    }
    #expect(try text(link: #""abc""#).hasSuffix("Ask ada to run:\n  exctl accept abc"))
    #expect(try text(link: #""/#invitation=abc""#).hasSuffix("in a browser:\n  /#invitation=abc"))
    #expect(try text(link: "null").hasPrefix("A link was emailed to ada."))
  }
}
