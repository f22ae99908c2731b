// Reads CSV statements as banks and spreadsheets save them.

import Testing

@testable import Banking

@Suite struct CSVTests {
  @Test(arguments: [
    "Date,Amount,Balance,Reference\n2030-03-13,1200.50,1300.50,\"a, b\"\n2030-03-14,-20,1280.50,c\n",
    "\u{FEFF}Umsätze;DE89\r\n\r\nBuchungstag;Soll;Haben;Saldo;Verwendungszweck\r\n14.03.2030;20,00;;1.280,50;c\r\n13.03.2030;;1.200,50;1.300,50;a, b\r\n",
    "DATE\tAMOUNT (EUR)\tBALANCE\tMEMO\n3/13/2030\t€1,200.50\t€1,300.50\ta, b\n3/14/2030\t(20.00)\t€1,280.50\tc\nTotal\t1,180.50\t\t\n",
    "Datum;Af Bij;Bedrag;Saldo;Omschrijving\n20300313;Bij;1200,50;1300,50;\"a,\nb\"\n20300314;Af;20,00;1280,50;c\n",
    "Date,Amount,Balance,Status,Currency,Details\n13 Mar 2030,1200.5,1300.5,done,EUR,\"a, b\"\n13 Mar 2030,5,,Pending,EUR,x\n"
      + "13 Mar 2030,5,5,done,USD,y\n14 Mar 2030 10:00,20.00-,1280.5,done,EUR,c\n",
    "Date,Amount,Fee,Balance,Description\n2030-03-13,1200.50,0,1300.50,\"a, b\"\n2030-03-14,-19.50,0.50,1280.50,c\n",
  ])
  func everyFormGivesTheSameLines(file: String) throws {
    let found = try read(file)
    #expect(found.opening == 10_000 && found.lines.map(\.amount) == [120_050, -2_000])
    #expect(
      found.lines.map(\.day) == [day("2030-03-13"), day("2030-03-14")]
        && found.lines.map(\.text) == ["a, b", "c"])
  }

  @Test(arguments: [
    (
      "Date,Amount,Balance\n01/02/2030,1,1\n", "line 2: the date '01/02/2030' has two readings",
      "dates=dmy"
    ),
    (
      "Date;Amount;Balance\n2030-02-01;1.250;1.250\n",
      "line 2: the amount '1.250' has two readings", "decimal=comma"
    ),
    ("Day,Sum,Balance\n2030-02-01,1,1\n", "line 1: no date and amount", "date=Day;amount=2"),
    ("Date,Amount,Balance\n2030-02-01,5,5\n2030-02-01,-5,0\n", "both orders", "order=oldest"),
  ])
  func aDoubtIsAnErrorThatALayoutResolves(file: String, error: String, layout: String) throws {
    #expect(problem { try read(file) }.contains(error))
    #expect(try read(file, layout: layout).lastDay == day("2030-02-01"))
  }

  @Test(arguments: [
    (
      "2030-02-01,1,1\n2030-02-02,1,3\n",
      "line 3: the balance is 3.00 EUR, but the amounts lead to 2.00 EUR"
    ),
    ("2030-02-30,1,1\n", "line 2: '2030-02-30' is not a date"),
    ("2030-02-01,1e3,1\n", "line 2: the amount '1e3'"),
    ("2030-02-01,0.001,1\n", "too many decimals"),
    ("2030-02-01,99999999999999999999,1\n", "too large"),
    ("2030-02-01,1,1\n2030-02-02,1,2,5\n", "line 3: the row has 4 cells"),
    ("2030-02-01,\"1,1\n", "line 2: a quotation mark"),
    (",1,1\n2030-02-01,1,2\n", "line 2: the transfer has no date"), ("", "no booked transfer"),
    ("2030-02-01,1,1\n2030-02-02,,6\n", "line 3: the balance is 6.00 EUR"),
    ("2030-02-01,1,1\n2030-02-02,5,\n", "newest line has no balance"),
  ])
  func aFaultNamesItsLine(rows: String, error: String) {
    #expect(problem { try read("Date,Amount,Balance\n" + rows) }.contains(error))
  }

  @Test func aFileWithoutBalancesNeedsItsClosingBalance() throws {
    let file = "2030-02-01|7.50\n2030-02-02|-1\n"
    #expect(problem { try read(file, layout: "date=1;amount=2") }.contains("closing balance"))
    #expect(try read(file, layout: "date=1;amount=2", closing: 1_000).opening == 350)
  }

  @Test func anUnknownStatusIsNotTakenForBooked() throws {
    let file = "Date,Amount,Status\n2030-02-01,1,Booked\n2030-02-02,5,On hold\n"
    #expect(
      problem { try read(file, closing: 600) }.contains("line 3: the status 'On hold' is unknown"))
    #expect(
      try read("Date,Amount,Balance,Status\n2030-02-01,1,1,Bogført\n").lines.map(\.amount) == [100])
  }

  @Test func aDebitOrALastTransferIsNotMisread() throws {
    let file = "Datum;Umsatz; \n2030-02-01;7,50;H\n2030-02-02;1,00;S\n"
    #expect(
      problem { try read(file, closing: 0) }.contains("line 3: column 3 seems to mark a debit"))
    #expect(try read(file, layout: "sign=3", closing: 0).lines.map(\.amount) == [750, -100])
    let undated = "Date,Amount,Memo\n2030-02-01,1,\n,5,\(MatcherTests.tag)\n"
    #expect(problem { try read(undated, closing: 0) }.contains("line 3: the transfer has no date"))
  }

  @Test func theOrderOfADatesPartsIsRemembered() throws {
    var layout = try CSVLayout("")
    _ = try BankStatement(
      file: Array("Date,Amount,Balance\n01/13/2030,1,1\n".utf8), of: own, layout: &layout)
    let next = try read("Date,Amount,Balance\n02/01/2030,1,2\n", layout: layout.description)
    #expect(next.lastDay == day("2030-02-01"))
  }
}
