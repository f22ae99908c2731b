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
}

/// A signed transaction that makes one transfer.
struct SignedTransaction: Equatable {
  var id: String
  /// The bytes to broadcast, in hexadecimal.
  var bytes: String
  /// The coins or the nonce that it consumes. Of transactions that share one, at most one is mined.
  var inputs: [String]
  /// The index of the output that makes the transfer.
  var output: Int64
  var fee: Int64
  /// The fee per unit of size, rounded up.
  var feeRate: Int64
}

/// An output that pays a wallet.
struct Receipt: Hashable {
  var transaction: String
  var output: Int64
  var transfer: Transfer
  /// The number of confirmations, or `nil` if the transaction was double-spent or dropped.
  var confirmations: Int64?

  var key: String { "\(transaction):\(output)" }
}

/// A transaction that spends a wallet's coins.
struct Spend: Equatable {
  var transaction: String
  var confirmations: Int64
  var fee: Int64
  /// The outputs, without change.
  var transfers: [Transfer]
}

/// The transactions of a wallet since a cursor.
struct Activity {
  var receipts: [Receipt] = []
  /// The spends that are mined or in the node's mempool.
  var spends: [Spend] = []
  /// The unmined spends that have left the node's mempool. Another node may still mine them.
  var evicted: [Spend] = []
  /// The cursor for the next call.
  var cursor = ""

  /// Every spend that has paid or may still pay.
  var possibleSpends: [Spend] { spends + evicted }
}

/// The conditions for the coins that a new transaction may spend, and its fee rate.
struct CoinCriteria {
  var feeRate: Int64
  /// The confirmations that a received coin needs, so that its sender cannot take it back.
  var confirmations: Int64
  /// The inputs of open payments.
  var reserved: Set<String>
  /// Returns whether the connector signed a transaction. Its change needs only one confirmation.
  var isOwn: (String) -> Bool
}

/// A chain node with a hot wallet and, optionally, a watch-only cold wallet.
protocol Chain {
  /// Returns the hash of the first block, which identifies the chain.
  func genesis() throws -> String
  /// Returns the tip. Throws a pause if the node is down, syncing or on another chain, or if a
  /// wallet is unavailable.
  func tip() throws -> ChainTip

  func newDepositAddress() throws -> String
  func owns(_ address: String, _ wallet: Wallet) throws -> Bool
  /// Returns the sum of the mined coins that no waiting transaction spends. For the hot wallet, it
  /// includes the change of such transactions.
  func balance(_ wallet: Wallet) throws -> Int64
  /// Lists the activity after `cursor`, or all of it. The new cursor is `depth` blocks deep.
  /// A receipt that was double-spent may be omitted.
  func activity(_ wallet: Wallet, since cursor: String?, depth: Int64) throws -> Activity

  /// Returns the fee rate for confirmation within `blocks`, or 0 if there is no estimate.
  func feeRate(blocks: Int64) throws -> Int64
  /// Returns the hot wallet's coins that meet the criteria now.
  func coins(_ criteria: CoinCriteria) throws -> CoinSelection
  /// Signs a transaction without broadcasting it. A replacement consumes all inputs of `replaced`.
  func sign(_ transfer: Transfer, from coins: CoinSelection, replacing replaced: SignedTransaction?)
    throws -> SignedTransaction
  /// Publishes a transaction. Repeating the call is harmless.
  func broadcast(_ transaction: SignedTransaction) throws
  /// Returns the confirmations of a transaction, or `nil` if the hot wallet has never seen it. A
  /// negative number is the depth of a conflicting transaction.
  func confirmations(of transaction: String) throws -> Int64?
  /// Returns a transaction from the hot wallet's records, if it makes this transfer.
  func recorded(_ transaction: String, paying transfer: Transfer) throws -> SignedTransaction?

  /// Keeps other users of the hot wallet from spending these inputs.
  func reserve(_ inputs: Set<String>) throws
  func release(_ inputs: Set<String>) throws

  /// Returns an unsigned transaction that pays `amounts` from the cold to the hot wallet.
  func prepareRefill(_ amounts: [Int64], feeRate: Int64, change: String) throws -> Refill
  /// Broadcasts a signed refill, and returns its id. Throws if it pays a foreign address.
  func sendRefill(_ signed: [UInt8]) throws -> String
}

/// An unsigned transaction that refills the hot wallet.
struct Refill {
  /// The transaction, in the format that the chain's offline signers accept.
  var text: String
  var transfers: [Transfer]
  var fee: Int64
}
