// PastedTextTests: text pasted into a form is either parsed unambiguously or rejected.

import Testing

@testable import Gateway

@Suite struct PastedTextTests {
  @Test(arguments: [
    ("1.5", 150_000_000), (" 1,5 ", 150_000_000), ("\u{FF11}\u{FF0E}\u{FF15}", 150_000_000),
    ("0,001", 100_000), ("1,2345", 123_450_000), (".5", 50_000_000), (",5", 50_000_000),
    ("1 500.25", 150_025_000_000), ("1,500.25", 150_025_000_000), ("1.500,25", 150_025_000_000),
    ("1\u{2019}500", 150_000_000_000), ("1,000,000", 100_000_000_000_000),
    ("1\u{00A0}500,25", 150_025_000_000), ("1.500", 150_000_000),
    ("\u{0661}\u{0662}", 1_200_000_000), ("1e-3", 100_000), ("1.5E2", 15_000_000_000),
    ("12.5e-1", 125_000_000), (" 5e0 ", 500_000_000), ("1.25e+1", 1_250_000_000),
  ])
  func `parses pasted amounts`(typed: String, units: Int64) throws {
    #expect(try PastedText.amount(typed, in: AmountUnit(scale: 8)) == units)
  }

  @Test(arguments: [
    ("1,500", "amount 1,500 can mean two things: write 1500 or 1.500."),
    ("1.5.2", "amount must be a number such as 0.5."),
    ("1 5", "amount must be a number such as 0.5."),
    ("0 500", "amount must be a number such as 0.5."),
    ("", "amount must be a number such as 0.5."), ("-1", "amount must be a number such as 0.5."),
    ("e5", "amount must be a number such as 0.5."), ("1e", "amount must be a number such as 0.5."),
    ("1e2e3", "amount must be a number such as 0.5."),
    ("1e99", "amount must be a number such as 0.5."),
    ("1e-9223372036854775808", "amount must be a number such as 0.5."),
    ("1e-9", "amount may have at most 8 decimals."), ("1e15", "amount is too large."),
    ("1,2,3.4", "amount must be a number such as 0.5."),
    ("0.123456789", "amount may have at most 8 decimals."),
    ("99999999999999", "amount is too large."),
  ])
  func `rejects ambiguous or malformed amounts with the cause`(typed: String, message: String) {
    let details = #expect(throws: UserError.self) {
      try PastedText.amount(typed, in: AmountUnit(scale: 8))
    }?
    .details
    #expect(details?.text == message && details?.code == "input")
    #expect(details?.identity?.field == "amount")
  }

  @Test(arguments: ["BTCUSDT", " btcusdt", "btc/usdt", "Btc-Usdt", "\u{FF22}\u{FF34}\u{FF23}_usdt"])
  func `normalises any spelling of a symbol name`(typed: String) {
    #expect(PastedText.name(typed) == "BTCUSDT")
  }

  @Test func `removes only white space from a pasted address`() {
    #expect(PastedText.word(" bc1q\u{200B}AB\n cd ") == "bc1qABcd")
    #expect(PastedText.word("\u{FF42}\u{FF43}1") == "bc1")
  }

  @Test(arguments: [("25.000", "25000", "25.00"), (" 1,085", "1085", "1.0850")])
  func `each reading that is offered for cents is accepted`(
    typed: String, one: String, other: String
  ) throws {
    let cents = AmountUnit(scale: 8, isPaidInCents: true)
    #expect(throws: PastedText.Failure.ambiguous(one, other)) {
      try PastedText.units(typed, in: cents)
    }
    #expect(try PastedText.units(one, in: cents) == 1000 * PastedText.units(other, in: cents))
  }
}
