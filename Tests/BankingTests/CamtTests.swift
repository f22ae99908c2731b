// Reads camt.053 statements with the features of real banks' files.

import Schema
import Testing

@testable import Banking

let own = StatementAccount(iban: "DE89370400440532013000", currency: "EUR", scale: 2)

func read(_ text: String, layout: String = "", closing: Int64? = nil) throws -> BankStatement {
  var layout = try CSVLayout(layout)
  return try BankStatement(file: Array(text.utf8), of: own, layout: &layout, closing: closing)
}

func problem(_ body: () throws -> some Any) -> String {
  do { return "no error: \(try body())" } catch { return "\(error)" }
}

func day(_ text: String) -> UInt32 { BankDay.of(iso: text) ?? 0 }

@Suite struct CamtTests {
  func amount(_ value: String) -> String {
    "<Amt Ccy=\"EUR\">\(value.drop { $0 == "-" })</Amt><CdtDbtInd>\(value.first == "-" ? "DBIT" : "CRDT")</CdtDbtInd>"
  }

  func entry(
    _ value: String, _ inner: String = "", status: String = "<Cd>BOOK</Cd>",
    on day: String = "2030-03-04"
  ) -> String {
    "<Ntry>\(amount(value))<Sts>\(status)</Sts><BookgDt><Dt>\(day)</Dt></BookgDt>\(inner)</Ntry>\n"
  }

  func details(_ all: String...) -> String {
    "<NtryDtls>\(all.map { "<TxDtls>\($0)</TxDtls>" }.joined())</NtryDtls>"
  }

  func statement(
    _ opening: String, _ closing: String, _ entries: String, on day: String = "2030-03-04",
    iban: String = own.iban,
    head: String = ""
  ) -> String {
    let balances = [("OPBD", opening), ("CLBD", closing), ("CLAV", "9.99")].map {
      "<Bal><Tp><CdOrPrtry><Cd>\($0)</Cd></CdOrPrtry></Tp>\(amount($1))<Dt><Dt>\(day)</Dt></Dt></Bal>"
    }
    return
      "<Stmt>\(head)<Acct><Id><IBAN>\(iban)</IBAN></Id></Acct>\(balances.joined())\n\(entries)</Stmt>"
  }

  func document(_ statements: String...) -> String {
    "<?xml version=\"1.0\"?>\n<Document xmlns=\"urn:iso:std:iso:20022:tech:xsd:camt.053.001.08\"><BkToCstmrStmt>"
      + "<GrpHdr><CreDtTm>2030-03-09T06:00:00+01:00</CreDtTm></GrpHdr>\(statements.joined())</BkToCstmrStmt></Document>"
  }

  @Test func bothSpellingsOfAPartyAndAStatusAreRead() throws {
    let account = "<DbtrAcct><Id><IBAN>gb29 nwbk 6016 1331 9268 19</IBAN></Id></DbtrAcct>"
    let old = details(
      "<RltdPties><Dbtr><Nm>Zoë\n &amp; Co</Nm></Dbtr>\(account)</RltdPties><RmtInf><Ustrd>a</Ustrd><Ustrd>b</Ustrd></RmtInf>"
    )
    let new = details(
      "<RltdPties><Dbtr><Pty><Nm>Zoë &amp; Co</Nm></Pty></Dbtr>\(account)</RltdPties>"
        + "<RmtInf><Strd><CdtrRefInf><Ref>a b</Ref></CdtrRefInf></Strd></RmtInf>")
    let found = try read(
      document(statement("-1", "19.5", entry("10.25", old, status: "BOOK") + entry("10.25", new))))
    #expect(found.opening == -100 && found.lines.count == 2 && found.lines[0] == found.lines[1])
    #expect(
      [found.lines[0].name, found.lines[0].iban, found.lines[0].text] == [
        "Zoë & Co", "GB29NWBK60161331926819", "a b",
      ])
  }

  @Test func pendingEntriesAndOtherAccountsAreIgnored() throws {
    let entries = entry("5", status: "<Cd>PDNG</Cd>") + entry("7") + entry("6", status: "INFO")
    let other = statement("0", "3", entry("3"), iban: "GB29NWBK60161331926819")
    #expect(try read(document(other, statement("0", "7", entries))).lines.map(\.amount) == [700])
    #expect(
      problem { try read(document(other)) }.contains(
        "only statements of GB29NWBK60161331926819 in EUR"))
  }

  @Test func aBatchIsSplitOnlyIfItsTransactionsExplainIt() throws {
    func part(_ value: String) -> String {
      "<AmtDtls><TxAmt><Amt Ccy=\"EUR\">\(value)</Amt></TxAmt></AmtDtls>"
    }
    let charge = "<Chrgs><Rcrd><Amt Ccy=\"EUR\">0.50</Amt></Rcrd></Chrgs>"
    let entries =
      entry("30", details(part("10"), part("20")))
      + entry("-30.50", charge + details(part("10"), part("20")))
      + entry("40", details(part("10"), part("20")))
      + entry(
        "-9",
        "<NtryDtls><Btch><PmtInfId>CASTLE-20300304-77</PmtInfId><NbOfTxs>3</NbOfTxs></Btch></NtryDtls>"
      )
    let lines = try read(document(statement("0", "30.50", entries))).lines
    #expect(lines.map(\.amount) == [1_000, 2_000, -1_000, -2_000, -50, 4_000, -900])
    #expect(lines.map(\.isCharge) == [false, false, false, false, true, false, false])
    #expect(LineReferences(lines[6]) { _ in true }.batch == 77)
  }

  @Test func aTransactionExplainsOnlyItsOwnAmount() throws {
    let part = details("<Amt Ccy=\"EUR\">10</Amt><RmtInf><Ustrd>a</Ustrd></RmtInf>")
    let foreign = entry("11", part).replacing("EUR\">11", with: "USD\">11")
    let lines = try read(document(statement("0", "40", entry("30", part) + foreign))).lines
    #expect(lines.map(\.amount) == [3_000, 1_000] && lines.map(\.text) == ["", "a"])
  }

  @Test func returnsReversalsAndChargesAreMarked() throws {
    let code = "<BkTxCd><Domn><Fmly><SubFmlyCd>CHRG</SubFmlyCd></Fmly></Domn></BkTxCd>"
    let entries =
      entry("-1", "<RvslInd>true</RvslInd>")
      + entry("2", details("<RtrInf><Rsn><Cd>AC04</Cd></Rsn></RtrInf>"))
      + entry("-3", code) + entry("-4", "<RvslInd>false</RvslInd>")
    let lines = try read(document(statement("6", "0", entries))).lines
    #expect(
      lines.map(\.isReversal) == [true, true, false, false]
        && lines.map(\.isCharge) == [false, false, true, false])
  }

  @Test func daysAndPagesAreJoinedInOrder() throws {
    func page(_ number: Int, _ isLast: Bool) -> String {
      "<StmtPgntn><PgNb>\(number)</PgNb><LastPgInd>\(isLast)</LastPgInd></StmtPgntn>"
    }
    let (first, second) = (
      statement("0", "1", entry("1"), head: page(1, false)),
      statement("1", "3", entry("2"), head: page(2, true))
    )
    let later = statement("3", "7", entry("4", on: "2030-03-05"), on: "2030-03-05")
    let joined = try read(document(later, second) + "\n" + document(first))
    #expect(joined.lines.map(\.amount) == [100, 200, 400] && joined.lastDay == day("2030-03-05"))
    #expect(
      joined.completeUntil == (Int64(day("2030-03-05")) * 86_400 + 23 * 3_600 - 1) * 1_000_000)
    #expect(problem { try read(document(first)) }.contains("last page is missing"))
    #expect(
      problem { try read(document(first, later)) }.contains(
        "1.00 EUR, but the next starts with 3.00 EUR"))
  }

  @Test func damageIsNamed() {
    let good = document(statement("0", "1", entry("1")))
    let cases = [
      (document(statement("0", "2", entry("1"))), "add up to 1.00 EUR"),
      (String(good.dropLast(20)), "incomplete"),
      (
        good.replacing(
          "\"EUR\">1</Amt><CdtDbtInd>CRDT</CdtDbtInd><Sts",
          with: "\"USD\">1</Amt><CdtDbtInd>CRDT</CdtDbtInd><Sts"), "line 3: '1 USD"
      ),
      (good.replacing("Stmt>", with: "Ntfctn>"), "camt.054"),
      ("<!DOCTYPE a [<!ENTITY b SYSTEM 'c'>]><a>&b;</a>", "DOCTYPE"),
      (String(repeating: "<a>", count: 100), "not a camt.053"), ("PK\u{3}\u{4}", "ZIP"),
    ]
    for (file, expected) in cases { #expect(problem { try read(file) }.contains(expected)) }
  }

  @Test(arguments: 1...5) func noChangedByteTrapsOrUnbalances(seed: Int) {
    let good = Array(
      document(statement("0", "30", entry("30", details(amount("10"), amount("20"))))).utf8)
    var state = UInt64(seed)
    for _ in 0..<400 {
      state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
      var file = good
      file[Int(state >> 33) % file.count] = Array("09-<>/.& ".utf8)[Int(state >> 20) % 9]
      guard let found = try? read(String(decoding: file, as: UTF8.self)) else { continue }
      #expect(found.lines.isEmpty || found.closing - found.opening == 3_000)
    }
  }
}
