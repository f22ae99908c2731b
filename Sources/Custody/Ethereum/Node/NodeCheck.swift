// NodeCheck: tests whether the connector understands an endpoint's blocks, using other people's transactions.
//
// Invariant: it uses no key and sends no transaction.

/// The check of one endpoint.
struct NodeCheck {
  private static let blocks: Int64 = 100
  /// Geth keeps the state of 128 blocks, of which up to 95 are not finalized.
  private static let comparedBlocks: Int64 = 16
  private static let addressesMax = 20
  /// The connector's limits count blocks, of which Ethereum has one every 12 seconds.
  private static let blockSecondsMin: Int64 = 6
  /// The ids of private chains, which make blocks on request.
  private static let privateChains: [Int64] = [1_337, 31_337]

  let settings: EthereumSettings
  let endpoint: Endpoint

  private var reader: BlockReader {
    BlockReader(assets: settings.assets, isWatched: { _ in true }, isPrefix: { _ in false })
  }

  /// Prints one line for each step, and throws at the first problem.
  func run() throws {
    try settings.check(endpoint)
    let (final, latest) = try (endpoint.finalized(), endpoint.latest())
    writeLine(
      "\(endpoint.url): chain \(settings.chainID), block \(latest.height), finalized block \(final.height)"
    )
    guard final.height > 0 else {
      throw CustodyError("no block is finalized yet; wait, and run this command again")
    }
    guard latest.height - final.height <= EthereumConnector.unfinalizedMax else {
      throw CustodyError(
        "\(latest.height - final.height) blocks are not finalized, but the connector allows "
          + "\(EthereumConnector.unfinalizedMax); do not use this chain, or wait if its finality has stalled"
      )
    }
    try checkBlockTime(latest)
    // The comparison comes first, while the node still has the state.
    let recent = try read(from: final, count: Self.comparedBlocks)
    let before = BlockID(
      height: final.height - Int64(recent.count), hash: recent.last?.parent ?? "")
    for asset in settings.assets {
      try compare(asset, recent.flatMap(\.entries), from: before, to: final)
    }
    let all = try recent + read(from: before, count: Self.blocks - Self.comparedBlocks)
    let entries = all.flatMap(\.entries)
    writeLine(
      "  read \(all.count) blocks with \(entries.count) transactions and \(entries.flatMap(\.movements).count) transfers"
    )
    try checkHistory(upTo: final.height)
    try checkCalls(baseFee: latest.baseFee)
  }

  private func checkBlockTime(_ latest: LatestBlock) throws {
    guard !Self.privateChains.contains(settings.chainID) else { return }
    let count = min(Self.blocks, latest.height)
    let seconds = try latest.time - endpoint.time(ofBlock: latest.height - count)
    guard seconds >= count * Self.blockSecondsMin else {
      throw CustodyError(
        "the last \(count) blocks took \(seconds) seconds, but the connector needs at least "
          + "\(Self.blockSecondsMin) for each; do not use this chain")
    }
  }

  /// Reads the first block with receipts from `start-block` on, where a connector without a journal begins.
  private func checkHistory(upTo final: Int64) throws {
    let first = settings.startBlock
    for height in stride(from: first, through: min(final, first + Self.blocks), by: 1) {
      do {
        if try !reader.read(height, from: endpoint).entries.isEmpty { return }
      } catch let error as CustodyError {
        throw CustodyError(
          "\(error); the endpoint must keep all blocks and receipts from start-block \(first), so use one that does "
            + "not prune them")
      }
    }
  }

  /// Reads blocks backwards, and checks that they form a chain.
  private func read(from last: BlockID, count: Int64) throws -> [BlockDigest] {
    var expected = last.hash
    return try stride(from: last.height, to: max(0, last.height - count), by: -1).map { height in
      let block = try reader.read(height, from: endpoint)
      guard block.id.hash == expected else {
        throw CustodyError(
          "block \(height) is \(block.id.hash), but should be \(expected); use another endpoint")
      }
      expected = block.parent
      return block
    }
  }

  private func compare(
    _ asset: EthereumAsset, _ entries: [ChainEntry], from old: BlockID, to new: BlockID
  ) throws {
    if let contract = asset.contract, try !endpoint.hasCode(contract, at: old) {
      return writeLine(
        "  \(asset.name): not compared, because its contract is newer than block \(old.height)")
    }
    var changes: [EthereumAddress: Wei] = [:]
    for movement in entries.flatMap(\.movements) where movement.asset == asset.name {
      changes[movement.from, default: 0].add(-movement.amount)
      changes[movement.to, default: 0].add(movement.amount)
    }
    let sent = Dictionary(grouping: entries.compactMap(\.origin), by: \.sender)
    var (equal, higher) = (0, 0)
    for address in (asset.isToken ? changes.keys.filter { $0 != .zero } : Array(sent.keys)).prefix(
      Self.addressesMax)
    {
      let own = asset.isToken ? [] : sent[address] ?? []
      // An address that is or was delegated can pay without a transaction of its own.
      if try !asset.isToken
        && (endpoint.hasCode(address, at: old)
          || endpoint.nonce(of: address, at: new) - endpoint.nonce(of: address, at: old)
            != own.count)
      {
        continue
      }
      let (first, last) = try (
        endpoint.balance(of: address, in: asset, at: old),
        endpoint.balance(of: address, in: asset, at: new)
      )
      let expected = first + (changes[address] ?? 0) - own.map(\.fee).sum
      // A contract can add ETH unseen, but cannot take it.
      guard last == expected || (!asset.isToken && last > expected) else {
        throw CustodyError(
          "\(address) has \(last) base units of \(asset.name) at block \(new.height), but its transfers and fees since "
            + "block \(old.height) imply \(expected); do not use this \(asset.isToken ? "token" : "chain") or endpoint"
        )
      }
      if last == expected { equal += 1 } else { higher += 1 }
    }
    let rest = higher > 0 ? ", and \(higher) have more, as if paid by contracts" : ""
    writeLine(
      equal + higher == 0
        ? "  \(asset.name): not compared, because the last \(Self.comparedBlocks) finalized blocks have no transfer"
        : "  \(asset.name): \(equal) balance(s) equal their transfers\(rest)")
  }

  private func checkCalls(baseFee: Int64) throws {
    guard let gas = try endpoint.estimate(Call(to: settings.hot), from: settings.hot) else {
      throw CustodyError("an empty payment to \(settings.hot) would fail; check hot-address")
    }
    // This also shows that the connector recognises how the endpoint reports a revert.
    for token in settings.tokens
    where try endpoint.allows(token.call(paying: .limit, to: settings.hot), from: settings.hot) {
      throw CustodyError(
        "\(token.name) accepts a transfer above the sender's balance; do not use this token")
    }
    let fee = try Wei(gas) * (Wei(baseFee) + max(settings.tipMin, endpoint.suggestedTip()))
    writeLine(
      "  a plain payment costs \(settings.ether.text(fee)); fee-max is \(settings.ether.text(settings.feeMax))"
    )
  }
}
