// EthereumConnector+Scan: reads the finalized blocks in order, and keeps the balances that they imply.
//
// Invariant: one journal record has a block's position, balances and entries, so each block counts once.

import Glibc
import Remote

extension EthereumConnector {
  /// The blocks by which an endpoint may lag without pausing the connector: two epochs.
  static let lagMax: Int64 = 64
  /// Finality normally takes 64 to 95 blocks.
  static let unfinalizedMax: Int64 = 256
  private static let blockSecondsMax: Int64 = 600
  /// A long scan is split, so that the health check shows its progress.
  private static let scanSecondsMax = 60.0

  /// Reads up to the block that all endpoints call finalized, or throws a pause.
  func scan() throws {
    let (finals, start) = (try endpoints.map { try $0.finalized() }, HTTPClientRequest.now())
    let target = finals.map(\.height).min() ?? 0
    let first = state.position.map { $0.height + 1 } ?? settings.startBlock
    for final in finals where final.height == first - 1 { try checkParent(final.hash) }
    guard target >= max(settings.startBlock, first - 1 - Self.lagMax) else {
      throw CustodyError(
        "waiting until the endpoint has finalized block \(first)", .paused(.chainSyncing))
    }
    let reader = BlockReader(
      assets: settings.assets, isWatched: isOwn, isPrefix: keys.isDepositPrefix)
    for height in stride(from: first, through: target, by: 1) {
      guard HTTPClientRequest.now() - start < Self.scanSecondsMax else {
        throw CustodyError("reading block \(height) of \(target)", .paused(.chainSyncing))
      }
      // An evacuation must not depend on Castle, and a lost lease is noticed at the next request.
      if try !stop.isSet { try? castle.renewLease() }
      try add(endpoints.agreed(on: "block \(height)") { try reader.read(height, from: $0) })
    }
    gauges.height = state.position?.height
    if head.height - target > Self.unfinalizedMax {
      note(
        .failure, "finality",
        "more than \(Self.unfinalizedMax) blocks are not finalized, so deposits and withdrawals wait; check the "
          + "network and the endpoints")
    }
    if Int64(time(nil)) - head.time > Self.blockSecondsMax {
      note(
        .failure, "blocks",
        "the latest block of \(node.url) is more than ten minutes old; check that node and this machine's clock"
      )
    }
  }

  private func checkParent(_ hash: String) throws {
    guard let position = state.position, position.hash != hash else { return }
    throw CustodyError(
      "the finalized block \(position.height) was \(position.hash), but is now \(hash); see 'If the endpoint is "
        + "wrong' in the manual", .paused(.wrongChain))
  }

  private func add(_ block: BlockDigest) throws {
    try checkParent(block.parent)
    var change = EthereumRecord(position: block.id)
    func update(_ address: EthereumAddress, _ body: (inout ChainAccount) -> Void = { _ in }) {
      guard isOwn(address) else { return }
      body(&change.accounts[address, default: state[address]])
      change.accounts[address]?.needsAudit = true
      // Never issue an address that appears on the chain, because a restore may have lost its owner.
      change.addressCount = max(change.addressCount, keys.indexes[address].map { $0 + 1 } ?? 0)
    }
    for address in block.mentioned { update(address) }
    for var entry in block.entries {
      if let origin = entry.origin {
        entry.origin?.isInternal = isInternal(origin)
        update(origin.sender) {
          $0.nonce += 1
          $0[settings.ether.name].amount.add(-origin.fee)
        }
      }
      for movement in entry.movements {
        update(movement.from) { $0[movement.asset].amount.add(-movement.amount) }
        update(movement.to) { $0[movement.asset].amount.add(movement.amount) }
      }
      change.entries.append(entry)
    }
    try record(change)
    watchAddresses()
    logged = []
    transfers.inspected.subtract(change.accounts.keys)
  }

  /// Returns whether a transaction is an empty payment, a collection, its gas, a sweep or a refill.
  private func isInternal(_ origin: Origin) -> Bool {
    guard let intent = origin.intent, origin.memo == nil else { return origin.memo != nil }
    return keys.isDeposit(intent.to) ? origin.sender == keys.gas : isOwn(intent.to)
  }
}
