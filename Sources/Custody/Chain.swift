// Chain: everything that the connector needs from a blockchain and its wallets.
//
// Invariants: amounts are integers in units of 10^-8; only `broadcast` and `sendRefill` publish a
// transaction.
// Not here: the implementation for Bitcoin-family nodes (BitcoinChain).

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
  var amount: Int64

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
  var fee: Int64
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
  var feeMax: Int64
  /// The fees of the transactions that it must displace, or 0.
  var displacedFee: Int64 = 0
}

/// A transaction from the hot wallet's records.
struct RecordedTransaction {
  /// The transaction, without any payments.
  var transaction: SignedTransaction
  var outputs: [(script: String, amount: Int64)]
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
  var fee: Int64
  /// The outputs by index, without change.
  var transfers: [Int64: Transfer]

  var total: Int64 { Amount.sum(transfers.values.map(\.amount)) }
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
  var amount: Int64
  var confirmations: Int64 = 0

  /// The smallest coin that the connector creates. It is above the dust limits of Bitcoin Core and Litecoin Core.
  static let amountMin: Int64 = 6_000
}

extension String {
  /// The transaction id in a coin's name.
  var coinTransaction: String { String(prefix { $0 != ":" }) }
}

/// A chain node with a hot wallet and, optionally, a watch-only cold wallet.
protocol Chain {
  /// Returns the hash of the first block, which identifies the chain.
  func genesis() throws -> String
  /// Returns the tip. Throws a pause if the node is down, syncing or on another chain, or if a
  /// wallet is unavailable.
  func tip() throws -> ChainTip

  /// Returns whether the hot wallet needs its passphrase before it can sign.
  func isLocked() throws -> Bool

  func newDepositAddress() throws -> String
  func newChangeAddress() throws -> String
  /// Returns the number of deposit addresses that the hot wallet has prepared, but not returned yet.
  func keyPoolSize() throws -> Int64
  /// Returns whether an address of the hot wallet is for change, so that no customer can have it.
  func isChange(_ address: String) throws -> Bool
  func owns(_ address: String, _ wallet: Wallet) throws -> Bool
  /// Returns the output script of an address or of `Transfer.marker`, or `nil` if the address is invalid. Several
  /// spellings can have one script.
  func script(of address: String) throws -> String?
  /// Returns whether the hot wallet lists its own payments to this address, instead of taking them for change.
  func listsPayments(to address: String) throws -> Bool
  /// Returns the deposit addresses that have been paid, but that a restored hot wallet takes for change.
  func unlistedAddresses() throws -> [String]
  /// Makes the hot wallet list all payments to these addresses, in this order. Returns those that it does not own.
  func listPayments(to addresses: [String]) throws -> [String]

  /// Returns the sum of the spendable coins that no transaction in the mempool spends. For the hot wallet, it
  /// includes the change of such transactions.
  /// - Parameter evicted: the wallet's `Activity.evicted`.
  func balance(_ wallet: Wallet, evicted: [Spend]) throws -> Int64
  /// Returns the sum of the payments to the hot wallet that it cannot spend yet.
  func incoming() throws -> Int64
  /// Returns the wallet's unspent inputs of evicted transactions, which `coins` omits.
  func inputs(of evicted: [Spend], _ wallet: Wallet) throws -> [Coin]
  /// Lists the activity after `cursor`, or all of it. The new cursor is `depth` blocks deep.
  /// A receipt that was double-spent may be omitted.
  func activity(_ wallet: Wallet, since cursor: String?, depth: Int64) throws -> Activity

  /// Returns the fee rate for confirmation within `blocks`, or 0 if there is no estimate.
  func feeRate(blocks: Int64) throws -> Int64
  /// Returns the hot wallet's unreserved coins: the mined ones, and the change in the mempool.
  func coins() throws -> [Coin]
  /// Returns a coin if it is unspent, in the blocks alone or also counting the mempool.
  func coin(_ name: String, withMempool: Bool) throws -> Coin?
  /// Signs a transaction without broadcasting it. Throws if the node would reject it.
  func sign(_ draft: Draft) throws -> SignedTransaction
  /// Publishes a transaction. Repeating the call is harmless.
  func broadcast(_ transaction: SignedTransaction) throws
  /// Returns the confirmations of a transaction, or `nil` if the hot wallet has never seen it. A
  /// negative number is the depth of a conflicting transaction.
  func confirmations(of transaction: String) throws -> Int64?
  /// Returns whether the cold wallet has a transaction that is mined or can still be mined.
  func isInColdWallet(_ transaction: String) throws -> Bool
  /// Returns the fees of a transaction and its descendants in the mempool, or `nil` if it is not there.
  func mempoolFees(of transaction: String) throws -> Int64?
  /// Returns a transaction that spends the hot wallet's coins, or `nil` if the wallet has none with this id.
  func recorded(_ transaction: String) throws -> RecordedTransaction?
  /// Lets the hot wallet spend the inputs of a transaction that is neither mined nor in the mempool.
  func abandon(_ transaction: String) throws

  /// Keeps other users of the hot wallet from spending these inputs.
  func reserve(_ inputs: Set<String>) throws
  func release(_ inputs: Set<String>) throws
  /// Returns the hot wallet's reserved inputs, including those that other programs have reserved.
  func reserved() throws -> Set<String>

  /// Returns an unsigned transaction that pays `amounts` from the cold to the hot wallet.
  func prepareRefill(_ amounts: [Int64], feeRate: Int64, change: String) throws -> Refill
  /// Broadcasts a signed refill, and returns its id. Throws unless it pays only the cold wallet and the hot wallet's
  /// change addresses.
  func sendRefill(_ signed: [UInt8]) throws -> String
}

/// An unsigned transaction that refills the hot wallet.
struct Refill {
  /// The transaction, in the format that the chain's offline signers accept.
  var text: String
  var transfers: [Transfer]
  var fee: Int64
}
