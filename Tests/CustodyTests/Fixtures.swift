// Fixtures: sample transactions, payments and settings for the connector's tests.

import DiskSupport
import Support

@testable import excustody

let transfer = Transfer(address: "destination", amount: 50_000)
let order = PaymentOrder(id: "w1", transfer: transfer, account: "1000", fee: 10)
let header = JournalRecord.header(asset: "LTC", network: "LTC", genesis: "00ab")

func transaction(_ id: String, _ inputs: String...) -> SignedTransaction {
  SignedTransaction(
    id: id, bytes: "02\(id)", inputs: inputs, outputs: ["w1": 1], fee: 282, feeRate: 2, height: 9)
}

extension SignedTransaction {
  /// Returns this transaction with one output for each of these payments instead.
  func paying(_ ids: String...) -> SignedTransaction {
    var changed = self
    changed.outputs = Dictionary(uniqueKeysWithValues: zip(ids, 1...))
    return changed
  }
}

let minimalSettings = """
  asset = ltc
  network = ltc
  admin-urls = http://127.0.0.1:1, http://127.0.0.1:2
  admin-token-file = token
  journal = /var/journal
  chain = regtest
  rpc-url = http://127.0.0.1:3
  rpc-cookie-file = cookie

  """

func settings(_ text: String = minimalSettings) throws -> BitcoinSettings {
  try BitcoinSettings(SettingLines(PlainText(Array(text.utf8)), file: "/etc/custody.conf"))
}

/// Returns a connector whose journal has these records. It reaches neither a node nor Castle.
func connector(_ records: [JournalRecord]) throws -> BitcoinConnector {
  let (settings, journal) = (try settings(), try Journal("/custody/journal", on: FaultDisk()))
  for record in [header] + records { try journal.append(record) }
  return BitcoinConnector(
    settings, chain: BitcoinChain(settings), castle: CastleClient(settings.common, token: ""),
    journal: journal)
}

/// Returns the message of the error that `body` throws, or an empty string.
func failure(_ body: () throws -> Any) -> String {
  do {
    _ = try body()
    return ""
  } catch {
    return "\(error)"
  }
}
