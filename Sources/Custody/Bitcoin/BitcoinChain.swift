// BitcoinChain: reads the state of a Bitcoin-family node and its wallets.
//
// Invariants: every call and parameter exists in both current Bitcoin Core and Litecoin Core 0.21; only `broadcast`
// and `sendRefill` publish a transaction.
// Not here: transactions (BitcoinChain+Activity, +Signing, +Payments, +Refill).

import Support

/// A node that is derived from Bitcoin Core. Its hot wallet holds the keys and signs. A cold wallet only watches.
final class BitcoinChain {
  /// The script of `Transfer.marker`: OP_RETURN without data.
  static let markerScript = "6a"

  let rpc: BitcoinRPC
  let hot: String
  private let cold: String?
  private let name: String

  init(_ settings: BitcoinSettings) {
    rpc = BitcoinRPC(url: settings.rpcURL, cookieFile: settings.rpcCookieFile)
    (hot, cold, name) = (settings.hotWallet, settings.cold?.wallet, settings.chain)
  }

  /// Returns the node's name for a wallet.
  func name(of wallet: Wallet) throws -> String {
    guard let name = wallet == .hot ? hot : cold else {
      throw CustodyError("there is no cold wallet; set cold-wallet in the configuration file")
    }
    return name
  }

  /// Returns the hash of the first block, which identifies the chain.
  func genesis() throws -> String { try text(rpc.call("getblockhash", .int(0))) }

  /// Returns the tip. Throws a pause if the node is down, syncing or on another chain, or if a
  /// wallet is unavailable.
  func tip() throws -> ChainTip {
    let info = try rpc.call("getblockchaininfo")
    let (chain, height) = (try info.string(at: "chain"), try info.smallCount(at: "blocks"))
    guard chain == name else {
      throw CustodyError(
        "the chain node is on the chain '\(chain)', but the configuration says '\(name)'",
        .paused(.wrongChain))
    }
    // A new block's header arrives shortly before the block.
    let headers = try info.int(at: "headers")
    guard !info.isTrue("initialblockdownload"), headers <= height + 1 else {
      throw CustodyError("the chain node is still syncing", .paused(.chainSyncing))
    }
    for wallet in [hot, cold].compactMap({ $0 }) {
      guard case .object = try rpc.call("getwalletinfo", wallet: wallet)["scanning"] else {
        continue
      }
      throw CustodyError("the wallet '\(wallet)' is rescanning the chain", .paused(.chainSyncing))
    }
    return ChainTip(
      hash: try info.string(at: "bestblockhash"), height: height,
      work: try info.string(at: "chainwork"))
  }

  /// Returns whether the hot wallet needs its passphrase before it can sign.
  func isLocked() throws -> Bool {
    try rpc.call("getwalletinfo", wallet: hot)["unlocked_until"]?.integer == 0
  }

  // MARK: Addresses

  func newDepositAddress() throws -> String { try text(rpc.call("getnewaddress", wallet: hot)) }
  func newChangeAddress() throws -> String {
    try text(rpc.call("getrawchangeaddress", wallet: hot))
  }

  /// Returns the number of deposit addresses that the hot wallet has prepared, but not returned yet.
  func keyPoolSize() throws -> Int64 {
    let info = try rpc.call("getwalletinfo", wallet: hot)
    let size = try info.smallCount(at: "keypoolsize")
    guard info.isTrue("descriptors") else { return size }
    // A descriptor wallet adds up the pools of all its address types. It had three before `listdescriptors`.
    let listed = try unless(BitcoinRPC.Code.methodUnknown) {
      try rpc.call("listdescriptors", wallet: hot)
    }
    let types = try listed?.list(at: "descriptors").count {
      $0.isTrue("active") && !$0.isTrue("internal")
    }
    return size / Int64(max(1, types ?? 3))
  }

  /// Returns whether an address of the hot wallet is for change, so that no customer can have it.
  func isChange(_ address: String) throws -> Bool {
    let info = try info(address, .hot)
    // A restored wallet takes deposit addresses for change, but the key's path still shows its branch.
    let branch = info["hdkeypath"]?.text?.split(separator: "/").dropLast().last?.prefix(
      while: \.isNumber)
    return info.isTrue("ischange") && branch ?? "1" == "1"
  }

  func owns(_ address: String, _ wallet: Wallet) throws -> Bool {
    let info = try info(address, wallet)
    // Descriptor wallets report watched addresses as `ismine`, and older wallets as `iswatchonly`.
    return info.isTrue("ismine") || (wallet == .cold && info.isTrue("iswatchonly"))
  }

  /// Returns the output script of an address or of `Transfer.marker`, or `nil` if the address is invalid. Several
  /// spellings can have one script.
  func script(of address: String) throws -> String? {
    if address == Transfer.marker.address { return Self.markerScript }
    let info = try rpc.call("validateaddress", .string(address))
    // Litecoin's MWEB addresses are valid, but have no script.
    guard info.isTrue("isvalid"), let script = info["scriptPubKey"]?.text else { return nil }
    return script.isEmpty ? nil : script
  }

  /// Returns whether the hot wallet lists its own payments to this address, instead of taking them for change.
  /// A wallet takes an address without a label for change, and its backup lacks the labels of newer addresses.
  func listsPayments(to address: String) throws -> Bool {
    try !info(address, .hot).isTrue("ischange")
  }

  /// Returns the deposit addresses that have been paid, but that a restored hot wallet takes for change.
  func unlistedAddresses() throws -> [String] {
    let groups = try rpc.call("listaddressgroupings", wallet: hot).elements ?? []
    // An entry has the address, its balance and, if there is one, its label.
    let entries = groups.flatMap { $0.elements ?? [] }.compactMap(\.elements)
    return try entries.filter { $0.count == 2 }.compactMap { $0[0].text }.filter {
      try !isChange($0)
    }
  }

  /// Makes the hot wallet list all payments to these addresses, in this order. Returns those that it does not own.
  func listPayments(to addresses: [String]) throws -> [String] {
    var labelled: Set<String> = []
    let listed = try unless(BitcoinRPC.Code.labelUnknown) {
      try rpc.call("getaddressesbylabel", .string(""), wallet: hot)
    }
    if case .object(let fields) = listed { labelled = Set(fields.map(\.name)) }
    return try addresses.filter { address in
      if labelled.contains(address) { return false }
      let info = try info(address, .hot)
      if info.isTrue("ischange") {
        _ = try rpc.call("setlabel", .string(address), .string(""), wallet: hot)
      }
      return !info.isTrue("ismine")
    }
  }

  /// Returns the wallet's description of an address, or null if the address is invalid.
  func info(_ address: String, _ wallet: Wallet) throws -> JSONValue {
    try unless(BitcoinRPC.Code.notFound) {
      try rpc.call("getaddressinfo", .string(address), wallet: name(of: wallet))
    } ?? .null
  }

  /// Returns the address that a decoded output pays, or an empty string.
  static func address(of output: JSONValue) -> String {
    // Bitcoin Core 22 replaced `addresses` with `address`.
    let script = output["scriptPubKey"]
    return (script?["address"] ?? script?["addresses"]?.elements?.first)?.text ?? ""
  }

  // MARK: Fees

  /// Returns the fee rate for confirmation within `blocks`, or 0 if there is no estimate.
  func feeRate(blocks: Int64) throws -> Int64 {
    // A node without fee history returns no `feerate`.
    let estimate = try rpc.call("estimatesmartfee", .int(blocks))["feerate"]?.units ?? 0
    let floor = try rpc.call("getmempoolinfo").amount(at: "mempoolminfee")
    return Int64(clamping: max(estimate, floor) + 999) / 1_000
  }

  func text(_ result: JSONValue) throws -> String {
    guard let text = result.text else { throw CustodyError("the chain node returned no text") }
    return text
  }
}
