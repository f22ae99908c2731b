// ArgumentTests: the values that operators type, and the errors for invalid ones.

import Support
import Testing

@testable import exctl

@Suite struct ArgumentTests {
  @Test func `a period accepts any unit, case and spacing`() throws {
    let cases: [String: Int] = ["45s": 45, "90m": 5400, "24H": 86_400, " 2 d ": 172_800]
    for (text, seconds) in cases { #expect(try Period.parse(text).seconds == seconds, "\(text)") }
  }

  @Test(arguments: ["", "h", "24", "0h", "-1h", "1.5h", "6M", "5ms", "99999999999999999d"])
  func `an invalid period is rejected`(text: String) {
    #expect(message { try Period.parse(text) }.contains("expected a period"))
  }

  @Test func `a period prints in its largest exact unit`() {
    #expect(Period(seconds: 172_800).description == "2d")
    #expect(Period(seconds: 5400).description == "90m")
    #expect(Period(seconds: 61).description == "61s")
  }

  @Test func `a rate is a fraction or a percentage`() throws {
    let cases = [
      "0.001": "0.00100000", "0.1%": "0.00100000", "0": "0.00000000", "0.000001%": "0.00000001",
      " 2,5 %": "0.02500000",
    ]
    for (text, fraction) in cases { #expect(try Rate(text).fraction == fraction) }
    #expect(message { try Rate("0.0000001%") }.contains("too precise"))
  }

  @Test(arguments: ["", "%", "-0.1%", "1e-3", "0.1%%", "99999999999999999999"])
  func `an invalid rate is quoted with the expected form`(text: String) {
    #expect(message { try Rate(text) } == "'\(text)' is not a commission rate; write 0.001 or 0.1%")
  }

  @Test func `a list has two or four rates`() throws {
    #expect(try Rate.list("0.1%:0.002").map(\.units) == [100_000, 200_000])
    #expect(try Rate.list("0:0:0:1%").count == 4)
    for text in ["0.1%", "0:0:0", "0:0:0:0:"] {
      #expect(message { try Rate.list(text) }.contains("MAKER:TAKER"))
    }
    #expect(message { try Rate.list("0.1%:") }.contains("not a commission rate"))
  }

  @Test func `network settings have the types that the admin API expects`() throws {
    let cases = [
      "deposits=on": #"{"deposits":true}"#, "NEEDSTAG=No": #"{"needsTag":false}"#,
      "confirmations=6": #"{"confirmations":6}"#, "fee=0.10": #"{"fee":"0.10"}"#,
      "tagPattern=^A=b$": #"{"tagPattern":"^A=b$"}"#, "sharedAddress=": #"{"sharedAddress":""}"#,
    ]
    for (text, body) in cases { #expect(object(try NetworkSetting(text).write) == body) }
  }

  @Test(arguments: [
    "", "fee", "=1", "colour=red", "deposits=1", "confirmations=-1", "confirmations=65536",
  ])
  func `an invalid network setting is quoted`(text: String) {
    #expect(message { try NetworkSetting(text) }.hasPrefix("'\(text)'"))
  }

  @Test func `policy settings ignore case`() throws {
    let cases = [
      "SignUp=Approval": #"{"signUp":"approval"}"#, "factor=required": #"{"requiresFactor":true}"#,
      "factor=optional": #"{"requiresFactor":false}"#, "KEEPDAYS=30": #"{"keepDays":30}"#,
    ]
    for (text, body) in cases { #expect(object(try PolicySetting(text).write) == body) }
  }

  @Test(arguments: ["", "signup", "signup=on", "factor=", "keepDays=30d", "others=1"])
  func `an invalid policy setting is quoted`(text: String) {
    #expect(message { try PolicySetting(text) }.hasPrefix("'\(text)' is not a policy setting"))
  }

  @Test func `symbol filters are amounts, counts, switches or ranges`() throws {
    let cases = [
      "minNotional=5": #"{"minNotional":"5"}"#, "maxOpenOrders=5": #"{"maxOpenOrders":5}"#,
      "applyMinToMarket=false": #"{"applyMinToMarket":false}"#,
      "percentPrice=1.2:0.8": #"{"percentPrice":{"up":"1.2","down":"0.8"}}"#,
      "trailingDelta=1:2:3:4":
        #"{"trailingDelta":{"minAbove":1,"maxAbove":2,"minBelow":3,"maxBelow":4}}"#,
    ]
    for (text, body) in cases { #expect(object(try FilterSetting(text).write) == body) }
  }

  @Test func `an invalid count is never sent as 0, which would disable the limit`() {
    for text in [
      "maxOpenOrders=many", "maxOpenOrders=-1", "icebergParts=4294967296", "trailingDelta=1:2::4",
    ] {
      #expect(message { try FilterSetting(text) } == "'\(text)': expected a non-negative integer")
    }
    #expect(message { try FilterSetting("trailingDelta=1:2") }.contains("four numbers"))
    #expect(message { try FilterSetting("minNotional=") }.contains("NAME=VALUE"))
  }

  @Test func `an omitted limit keeps its current value`() throws {
    let current = try json(#"{"perDay":7,"per10Seconds":8}"#)
    let body = object {
      current.write(with: [("perDay", nil), ("per10Seconds", 0), ("other", nil)], to: &$0)
    }
    #expect(body == #"{"perDay":7,"per10Seconds":0}"#)
  }

  @Test func `an argument cannot change the path or query of a request`() throws {
    #expect(percentEncoded(component: "a+b@c/?&=é".utf8) == "a%2Bb%40c%2F%3F%26%3D%C3%A9")
    #expect(try pathPart("desk-1.a_b") == "desk-1.a_b")
    for text in ["", "a/b", "a?b", "a b", "é", String(repeating: "a", count: 65)] {
      #expect(message { try pathPart(text) }.contains("is not a valid name"))
    }
  }
}
