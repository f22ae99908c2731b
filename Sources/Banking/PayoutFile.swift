// PayoutFile: writes a batch of payouts as an ISO 20022 credit transfer initiation, pain.001.001.09.
//
// Invariants: the message id and the creation time depend only on the batch, so a bank recognises a second upload. A
// holder's name cannot change the document's structure.
// Not here: choosing the payouts (Admin).

import Schema
import Support

/// The file of one batch.
package struct PayoutFile {
  /// One transfer.
  package struct Payout: Sendable {
    let withdrawal: Withdrawal
    let holder: String

    package init(_ withdrawal: Withdrawal, holder: String) {
      (self.withdrawal, self.holder) = (withdrawal, holder)
    }
  }

  static let idPrefix = "CASTLE-"

  private let account: StatementAccount
  private let holder: String

  /// - Parameter holder: the name under which the bank keeps the account.
  package init(_ account: StatementAccount, holder: String) {
    (self.account, self.holder) = (account, holder)
  }

  /// Returns the id by which the bank knows a batch. It has at most 35 characters.
  package static func id(of batch: PayoutBatch) -> String {
    "\(idPrefix)\(CivilTime.text(batch.createdAt).prefix(10).filter(\.isNumber))-\(batch.number)"
  }

  /// Returns whether a file can express the amount, which banks take in cents.
  package func fits(_ amount: Int64) -> Bool {
    amount.isMultiple(of: Amounts.unit(scale: UInt8(max(0, account.scale - 2))))
  }

  /// Returns the document. The bank should execute it on the day of `time`.
  package func bytes(_ batch: PayoutBatch, _ payouts: [Payout], at time: Int64) -> [UInt8] {
    let (id, name) = (Self.id(of: batch), Self.name(holder))
    let total = amount(payouts.reduce(0) { $0 + $1.withdrawal.amount })
    let sums = "<NbOfTxs>\(payouts.count)</NbOfTxs><CtrlSum>\(total)</CtrlSum>"
    let isSEPA = account.currency == "EUR"
    let start = """
      <?xml version="1.0" encoding="UTF-8"?>
      <Document xmlns="urn:iso:std:iso:20022:tech:xsd:pain.001.001.09">
      <CstmrCdtTrfInitn>
      <GrpHdr><MsgId>\(id)</MsgId><CreDtTm>\(CivilTime.iso(batch.createdAt).prefix(19))Z</CreDtTm>\(sums)\
      <InitgPty><Nm>\(name)</Nm></InitgPty></GrpHdr>
      <PmtInf><PmtInfId>\(id)</PmtInfId><PmtMtd>TRF</PmtMtd><BtchBookg>false</BtchBookg>\(sums)\
      \(isSEPA ? "<PmtTpInf><SvcLvl><Cd>SEPA</Cd></SvcLvl></PmtTpInf>" : "")
      <ReqdExctnDt><Dt>\(CivilTime.text(time).prefix(10))</Dt></ReqdExctnDt>
      <Dbtr><Nm>\(name)</Nm></Dbtr><DbtrAcct><Id><IBAN>\(Self.escaped(account.iban))</IBAN></Id></DbtrAcct>
      <DbtrAgt><FinInstnId><Othr><Id>NOTPROVIDED</Id></Othr></FinInstnId></DbtrAgt>\
      <ChrgBr>\(isSEPA ? "SLEV" : "SHAR")</ChrgBr>

      """
    var bytes = Array(start.utf8)
    for payout in payouts { bytes += transfer(payout).utf8 }
    return bytes + "</PmtInf>\n</CstmrCdtTrfInitn>\n</Document>\n".utf8
  }

  private func transfer(_ payout: Payout) -> String {
    let (withdrawal, id) = (payout.withdrawal, payout.withdrawal.payoutID)
    // The id is also the text, because many banks' CSV files have only that.
    return """
      <CdtTrfTxInf><PmtId><EndToEndId>\(id)</EndToEndId></PmtId>\
      <Amt><InstdAmt Ccy="\(Self.escaped(account.currency))">\(amount(withdrawal.amount))</InstdAmt></Amt>\
      <Cdtr><Nm>\(Self.name(payout.holder))</Nm></Cdtr>\
      <CdtrAcct><Id><IBAN>\(Self.escaped(withdrawal.address))</IBAN></Id></CdtrAcct>\
      <RmtInf><Ustrd>\(id)</Ustrd></RmtInf></CdtTrfTxInf>

      """
  }

  private func amount(_ units: Int64) -> String {
    String(account.text(units).prefix { $0 != " " })
  }

  /// Returns a name of at most 70 characters. The schema requires one.
  private static func name(_ text: String) -> String {
    let scalars = BankLine.clean(text).unicodeScalars.filter {
      !$0.properties.isNoncharacterCodePoint
    }
    let name = PlainText.trimmed(String(String.UnicodeScalarView(scalars.prefix(70))))
    return name.isEmpty ? "NOTPROVIDED" : escaped(name)
  }

  private static func escaped(_ text: String) -> String {
    text.unicodeScalars.map {
      ["&": "&amp;", "<": "&lt;", ">": "&gt;", "\"": "&quot;"][$0] ?? String($0)
    }.joined()
  }
}
