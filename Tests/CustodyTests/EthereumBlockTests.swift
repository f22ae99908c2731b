// EthereumBlockTests: reading blocks, including damaged ones, and keeping their entries in the journal.

import DiskSupport
import Support
import Testing
import Wire

@testable import excustody

@Suite struct EthereumBlockTests {
  private let own = address(1)
  private let other = address(2)
  private let assets = [
    EthereumAsset(name: "ETH"), EthereumAsset(name: "USDT", contract: address(3), decimals: 6),
  ]

  private static func address(_ byte: UInt8) -> EthereumAddress {
    EthereumAddress(last20: repeatElement(byte, count: 20))
  }

  /// A block and its receipt. The watched address pays 5 units of the token, beside three events that move nothing.
  private var sample: JSONValue {
    let topics = [
      Keccak256.of(Array("Transfer(address,address,uint256)".utf8)), own.word, other.word,
    ]
    func log(_ contract: UInt8, _ amount: Wei, _ topics: [[UInt8]]) -> JSONValue {
      .fields([
        "address": Self.address(contract).json, "topics": .array(topics.map { .data($0) }),
        "data": .data(amount.word),
      ])
    }
    let (hash, call) = (JSONValue.data(Wei(9).word), assets[1].call(paying: 5, to: other))
    let transaction = JSONValue.fields([
      "hash": hash, "from": own.json, "to": call.to.json, "value": .quantity(0),
      "input": .data(call.input), "nonce": .quantity(4),
    ])
    let receipt = JSONValue.fields([
      "transactionHash": hash, "blockHash": hash, "status": .quantity(1), "gasUsed": .quantity(7),
      "effectiveGasPrice": .quantity(3),
      "logs": .array([
        log(4, 5, topics), log(3, 0, topics), log(3, 5, topics + [own.word]), log(3, 5, topics),
      ]),
    ])
    return .fields([
      "number": .quantity(8), "hash": hash, "parentHash": hash, "gasUsed": .quantity(7),
      "miner": other.json,
      "transactions": .array([transaction]), "receipts": .array([receipt]),
    ])
  }

  private func digest(_ json: JSONValue) throws -> BlockDigest {
    try BlockReader(assets: assets, isWatched: { $0 == own }, isPrefix: { $0 == 0x010101 }).digest(
      json, json["receipts"]?.elements ?? [])
  }

  /// Returns every value in which one part is replaced.
  private func damaged(_ json: JSONValue) -> [JSONValue] {
    let digits = [0, 1, 15, 16, 40, 64, 66, 136].map {
      JSONValue.string("0x" + String(repeating: "f", count: $0))
    }
    var all = digits + [.null, .array([]), .int(-1), .string("0x-1"), .string("0xé")]
    if case .array(let values) = json {
      for index in values.indices {
        all += damaged(values[index]).map {
          .array(Array(values[..<index]) + [$0] + values[(index + 1)...])
        }
      }
    } else if case .object(let fields) = json {
      for field in fields {
        all += damaged(field.value).map { .object([.init(name: field.name, value: $0)] + fields) }
      }
    }
    return all
  }

  @Test func `only a transfer event of the token's own contract moves it`() throws {
    let block = try digest(sample)
    #expect(
      block.entries.flatMap(\.movements) == [
        Movement(asset: "USDT", output: 4, from: own, to: other, amount: 5)
      ])
    let intent = Intent(asset: "USDT", to: other, amount: 5)
    #expect(
      block.entries[0].origin
        == Origin(sender: own, nonce: 4, fee: 21, hasSucceeded: true, intent: intent))
    #expect(block.mentioned == [own])
  }

  @Test func `a damaged block is rejected, or gives entries that the journal can store`() throws {
    let variants = damaged(sample)
    let read = variants.compactMap { try? digest($0) }
    #expect(read.count > 50 && variants.count - read.count > 300)
    for block in read {
      let record = EthereumRecord(position: block.id, entries: block.entries)
      #expect(try EthereumRecord(record.json) == record)
    }
  }

  @Test func `settled entries are archived, and a reconciliation reopens them`() throws {
    let (disk, block) = (FaultDisk(), try digest(sample))
    let offer = GasOffer(gas: 1, price: 2, tip: 3, height: 4)
    let payment = NoncePayment(order: order, asset: "USDT", nonce: 4, since: 5, offer: offer)
    let account = ChainAccount(
      nonce: 5, balances: ["USDT": Balance(amount: -.limit, missing: 2, isFrozen: true)],
      contractDeposits: 3, needsAudit: true)
    do {
      let journal = try Journal("/journal", on: disk)
      let first = EthereumRecord(
        position: block.id, addressCount: 9, tokens: ["T"], accounts: [own: account],
        entries: block.entries, payments: [payment])
      let second = EthereumRecord(settled: block.entries.map(\.id), closed: [payment.id])
      for record in [header, .ethereum(first), .ethereum(second)] { try journal.append(record) }
      for _ in 0..<2 { try journal.compact(closedBefore: .max) }
    }
    for unpacks in [false, true] {
      let state = try Journal("/journal", on: disk, unpacking: unpacks).state.ethereum
      #expect(
        state.position == block.id && state.addressCount == 9 && state.tokens == ["T"]
          && state[own] == account)
      #expect(Array(state.entries.values) == (unpacks ? block.entries : []))
      #expect(Array(state.payments.values) == (unpacks ? [payment] : []))
    }
  }
}
