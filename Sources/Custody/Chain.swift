// Chain: the wallets, transactions and coins that connectors and their journal describe.
//
// Not here: reading them from a node (BitcoinChain), Ethereum's own values (EthereumValues).

/// One of the exchange's wallets. The raw value is its name in Castle's holdings.
enum Wallet: String {
  case hot, cold
}

/// The end of the chain, as the node sees it.
struct ChainTip: Equatable {
  var hash: String
  var height: Int64
  /// The accumulated work, as text of fixed width. It never decreases, even in a reorganisation.
  var work: String
}

/// An amount paid to an address.
struct Transfer: Hashable {
  var address: String
  var amount: Units

  /// An empty output for consolidations. The wallet does not list a transaction whose outputs are all change, so this
  /// output keeps a consolidation visible, even after a restore.
  static let marker = Transfer(address: "", amount: 0)
}

/// A signed transaction that makes one or more payments.
struct SignedTransaction: Equatable {
  var id: String
  /// The bytes to broadcast, in hexadecimal.
  var bytes: String
  /// The coins that it spends, as `txid:vout`. Of transactions that share one, at most one is mined.
  var inputs: [String]
  /// The index of each payment's output, by the payment's id.
  var outputs: [String: Int64]
  var fee: Units
  /// The fee per unit of size, rounded up.
  var feeRate: Int64
  /// The address that receives the rest of the inputs, or empty if it is unknown.
  var change = ""
  /// The block height at which it was signed.
  var height: Int64 = 0
}

/// A transaction to sign.
struct Draft {
  var orders: [PaymentOrder]
  var inputs: [Coin]
  /// The address that receives the rest of the inputs, unless an order does.
  var change: String
  var feeRate: Int64
  var feeMax: Units
  /// The fees of the transactions that it must displace, or 0.
  var displacedFee: Units = 0
}

/// A transaction from the hot wallet's records.
struct RecordedTransaction {
  /// The transaction, without any payments.
  var transaction: SignedTransaction
  var outputs: [(script: String, amount: Units)]
}

/// An output that pays a wallet.
struct Receipt: Hashable {
  var transaction: String
  var output: Int64
  var transfer: Transfer
  /// The number of confirmations, or `nil` if the transaction was double-spent or dropped. It is 0 while the chain
  /// forbids spending the output, as it does for a new coinbase output or peg-out.
  var confirmations: Int64?

  var key: String { "\(transaction):\(output)" }
}

/// A transaction that spends a wallet's coins.
struct Spend: Equatable {
  var transaction: String
  var confirmations: Int64
  var fee: Units
  /// The outputs by index, without change.
  var transfers: [Int64: Transfer]

  var total: Units { Amount.sum(transfers.values.map(\.amount)) }
}

/// The transactions of a wallet since a cursor.
struct Activity {
  var receipts: [Receipt] = []
  /// The spends that are mined or in the node's mempool.
  var spends: [Spend] = []
  /// The unmined spends that have left the node's mempool. Another node may still mine them.
  var evicted: [Spend] = []
  /// The spends that a mined transaction has replaced. Their confirmations are the negative of that one's.
  var conflicted: [Spend] = []
  /// The entries that could not be read.
  var unreadable: [(transaction: String, problem: String)] = []
  /// The cursor for the next call.
  var cursor = ""

  /// Every spend that has paid or may still pay.
  var possibleSpends: [Spend] { spends + evicted }
}

/// An unspent output.
struct Coin: Equatable {
  /// The transaction id and the output index, as `txid:vout`.
  var name: String
  var amount: Units
  var confirmations: Int64 = 0

  /// The smallest coin that the connector creates. It is above the dust limits of Bitcoin Core and Litecoin Core.
  static let amountMin: Units = 6_000
}

extension String {
  /// The transaction id in a coin's name.
  var coinTransaction: String { String(prefix { $0 != ":" }) }
}

/// An unsigned transaction that refills the hot wallet.
struct Refill {
  /// The transaction, in the format that the chain's offline signers accept.
  var text: String
  var transfers: [Transfer]
  var fee: Units
}
