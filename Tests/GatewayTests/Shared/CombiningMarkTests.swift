// CombiningMarkTests: no parser passes on a run of marks that would make string operations quadratic.

import Support
import Testing

@testable import BinanceAPI
@testable import FIX
@testable import Gateway

@Suite struct CombiningMarkTests {
  /// Returns `text` as each parser delivers it.
  private func parsed(_ text: String) throws -> [String?] {
    let bytes = Array(text.utf8)
    let form = Array("after=\(percentEncoded(component: bytes))".utf8)
    let parameters = try Parameters(query: form)
    let json = Array(#"{"\#(text)":1,"method":"\#(text)","params":{"after":"\#(text)"}}"#.utf8)
    let (value, request) = (try JSONValue.parse(json), WebSocketRequest(json))
    let item = try CBOR([0x79, UInt8(bytes.count >> 8), UInt8(bytes.count & 255)] + bytes)
    let passkey: String? = if case .text(let text) = item { text } else { nil }
    return [
      UnreadFields(value)?.firstName, value["method"]?.text, try parameters.text("after"),
      parameters.filter("after"), request.method, request.text("after"),
      try StreamPath.query(form).after, bytes[...].string, passkey,
    ]
  }

  // U+0F73 has no combining class, but decomposes into two marks.
  @Test(arguments: ["\u{301}", "\u{F73}", "\u{1F1E9}", " -\u{316}"])
  func `a long run is split`(unit: String) throws {
    for text in try parsed("a" + String(repeating: unit, count: 600)) {
      let runs = try #require(text).unicodeScalars.split(separator: "\u{34F}")
      #expect(runs.map { run in run.count { !$0.isASCII } } == [256, 256, 88])
    }
  }

  @Test(arguments: [("\u{301}", 256), ("e\u{301}", 600), ("हिन्दी", 300)])
  func `other text is unchanged`(unit: String, count: Int) throws {
    let sent = "a" + String(repeating: unit, count: count)
    for text in try parsed(sent) { #expect(text?.utf8.elementsEqual(sent.utf8) == true) }
  }

  @Test(arguments: [#"{"a":1,"é":2,"a":3}"#, #"{"\u00e9":1,"e\u0301":2}"#])
  func `a duplicate key is found among keys that are not ASCII`(json: String) {
    let failure = #expect(throws: JSONValue.Failure.self) { try JSONValue.parse(Array(json.utf8)) }
    #expect(failure?.reason == "duplicate key")
  }
}
