// Remainder: a balance that a customer gives up to close an account.
//
// Not here: which balances qualify (CustomerAPI), booking them (Engine's Exchange+Forfeit).

import Wire

/// The whole balance of one asset in one account.
package struct Remainder: Hashable, Sendable {
  package let account: AccountID
  package let asset: AssetID
  package let amount: Int64

  package init(account: AccountID, asset: AssetID, amount: Int64) {
    self.account = account
    self.asset = asset
    self.amount = amount
  }

  /// Returns the value of `SetUser.forfeited` for these remainders, in any order.
  package static func hash(of remainders: [Remainder]) -> ShortHash {
    var w = ByteWriter(capacity: 20 * remainders.count)
    for one in remainders.sorted(by: { ($0.account, $0.asset) < ($1.account, $1.asset) }) {
      w.write(one.account)
      w.write(one.asset)
      w.write(one.amount)
    }
    return ShortHash(SHA256.of(w.bytes))
  }
}
