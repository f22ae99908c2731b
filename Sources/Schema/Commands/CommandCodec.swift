// CommandCodec: the binary encoding of requests in log entries.
//
// A frame holds kind u16, version u16, remaining length u32, header and body. Kinds and layouts are
// replicated: never renumber a kind, and give a changed layout a new version.
// Invariants: decode(encode(x)) == x for every request whose strings are within `Limit`. Decoding
// never traps or reads past the frame.
// Not here: field validation (Exchange), log entries (Replica).

import Wire

/// Encodes and decodes requests.
public enum CommandCodec {
  /// Maximum field lengths in bytes. Callers must enforce them: the encoder does not check, and a
  /// longer field cannot be decoded.
  public enum Limit {
    /// Account names and cluster ids.
    public static let name = 64
    /// API keys.
    public static let apiKey = 64
    /// Encrypted secrets.
    public static let sealedSecret = 256
    /// Public keys. A 4096-bit RSA key with the usual exponent needs 550 bytes.
    public static let publicKey = 560
    /// API key labels.
    public static let label = 64
    /// Ids of deposits and withdrawals.
    public static let evidence = 64
    /// Symbol names.
    public static let symbol = 20
    /// Asset names.
    public static let asset = 20
    /// The hash of the genesis file.
    public static let hash = 32
  }

  /// The maximum size of a header and body, except for user commands and commands with a proof.
  public static let frameBytesMax = 1024
  /// The maximum size of a user command, large enough for a full `Reseal`.
  private static let peopleBytesMax = 48 << 10

  private static func check(_ length: Int, of kind: Kind) throws(WireError) {
    let limit =
      switch kind {
      case .people: peopleBytesMax
      // Holds another command plus the encrypted device details.
      case .proven: frameBytesMax + AuditNote.sealedMax
      default: frameBytesMax
      }
    guard length <= limit else { throw .tooLong(length: length, limit: limit) }
  }

  // placeOrder 2: see CommandCodec+Orders.
  // addSymbol 2 adds the symbol rules; 3 has the same fields and lists the symbol as halted.
  // createAccount 2 adds the parent account.
  // createKey 2 adds the key terms.
  private static func version(of kind: Kind) -> UInt16 {
    switch kind {
    case .addSymbol: 3
    case .placeOrder, .createAccount, .createKey: 2
    default: 1
    }
  }

  /// Returns the layout version to write. An older layout is used when it suffices, so that older
  /// binaries can decode the command.
  private static func version(of command: Command, _ kind: Kind) -> UInt16 {
    if case .createKey(let create) = command, create.terms == .plain { return 1 }
    if case .addSymbol(let symbol) = command, !symbol.isHalted { return 2 }
    return version(of: kind)
  }

  enum Kind: UInt16 {
    case placeOrder = 1
    case cancelOrder = 2
    case cancelAllOrders = 3
    case cancelReplace = 4
    case amendOrder = 5
    case placeOrderList = 6
    case cancelOrderList = 7
    case setCountdown = 8
    case endListening = 9
    case createAccount = 10
    case createKey = 11
    case revokeKey = 12
    case setOrderLimits = 13
    case deposit = 14
    case withdraw = 15
    case transfer = 16
    case requestWithdrawal = 17
    case moveWithdrawal = 18
    case addAsset = 20
    case addSymbol = 21
    case setSymbolStatus = 22
    case setSymbolFilters = 23
    case setAssetLimit = 24
    case setExchangeLimits = 25
    case setCommission = 26
    case setDiscount = 27
    case setSymbolDiscount = 28
    case setAccountDiscount = 29
    case genesis = 30
    case setTradeGroup = 40
    case setSelfTradeRules = 41
    case setBehaviour = 31
    case setFeatures = 32
    case people = 50
    case proven = 51
    case money = 52
  }

  /// Appends one framed request.
  public static func encode(_ request: Request, into writer: inout ByteWriter) {
    let kind = kind(of: request.command)
    writer.u16(kind.rawValue)
    writer.u16(version(of: request.command, kind))
    let lengthOffset = writer.count
    writer.u32(0)
    let id = request.header.requestID.words
    writer.u64(id.0)
    writer.u64(id.1)
    writer.u64(id.2)
    writer.u64(id.3)
    writer.u64(request.header.key.value)
    writer.i64(request.header.timestamp)
    writer.i64(request.header.deadline)
    encodeBody(request.command, into: &writer)
    writer.patch32(at: lengthOffset, UInt32(writer.count - lengthOffset - 4))
  }

  /// Reads one framed request and advances the reader.
  public static func decode(_ reader: inout ByteReader) throws(WireError) -> Request {
    guard let kind = Kind(rawValue: try reader.u16()) else { throw .invalid("command kind") }
    let layout = try reader.u16()
    guard layout >= 1, layout <= version(of: kind) else {
      throw .invalid("command version")
    }
    let length = Int(try reader.u32())
    try check(length, of: kind)
    guard length <= reader.left else { throw .truncated(needed: length, left: reader.left) }
    let end = reader.offset + length
    let header = CommandHeader(
      requestID: RequestID(try reader.u64(), try reader.u64(), try reader.u64(), try reader.u64()),
      key: KeyID(try reader.u64()), timestamp: try reader.i64(), deadline: try reader.i64())
    let command = try decodeBody(kind, layout, &reader)
    guard reader.offset == end else { throw .invalid("command length") }
    return Request(header: header, command: command)
  }

  /// Reads one framed request into `batch` and advances the reader.
  static func decode(
    _ reader: inout RawReader, into batch: inout RequestBatch
  ) throws(WireError) {
    let frame = try reader.take(8)
    guard let kind = Kind(rawValue: frame.big(UInt16.self, 0)) else {
      throw .invalid("command kind")
    }
    let layout = frame.big(UInt16.self, 2)
    guard layout >= 1, layout <= version(of: kind) else { throw .invalid("command version") }
    let length = Int(frame.big(UInt32.self, 4))
    try check(length, of: kind)
    // A local reader lets the compiler keep its state in registers.
    var body = RawReader(
      UnsafeRawBufferPointer(start: try reader.take(length), count: length))
    let start = try body.take(56)
    let header = CommandHeader(
      requestID: RequestID(
        start.big(UInt64.self, 0), start.big(UInt64.self, 8), start.big(UInt64.self, 16),
        start.big(UInt64.self, 24)),
      key: KeyID(start.big(UInt64.self, 32)), timestamp: start.big(Int64.self, 40),
      deadline: start.big(Int64.self, 48))
    switch kind {
    case .placeOrder:
      batch.begin(header, .place)
      batch.append(try placeOrder(&body, version: layout))
    case .cancelOrder:
      batch.begin(header, .cancel)
      batch.append(try cancelOrder(&body))
    default:
      batch.begin(header, .other)
      var rest = ByteReader(try body.raw(body.left))
      batch.append(try decodeBody(kind, layout, &rest))
      guard rest.left == 0 else { throw .invalid("command length") }
    }
    guard body.left == 0 else { throw .invalid("command length") }
  }

  /// Returns whether the request survives encoding and decoding unchanged. A request that fails
  /// this check must never enter the log, because no replica could apply it.
  public static func reads(_ request: Request) -> Bool {
    var writer = ByteWriter(capacity: 256)
    encode(request, into: &writer)
    var reader = ByteReader(writer.bytes)
    guard let decoded = try? decode(&reader) else { return false }
    return decoded == request && reader.left == 0
  }

  private static func kind(of command: Command) -> Kind {
    switch command {
    case .placeOrder: .placeOrder
    case .cancelOrder: .cancelOrder
    case .cancelAllOrders: .cancelAllOrders
    case .cancelReplace: .cancelReplace
    case .amendOrder: .amendOrder
    case .placeOrderList: .placeOrderList
    case .cancelOrderList: .cancelOrderList
    case .setCountdown: .setCountdown
    case .endListening: .endListening
    case .createAccount: .createAccount
    case .createKey: .createKey
    case .revokeKey: .revokeKey
    case .setOrderLimits: .setOrderLimits
    case .deposit: .deposit
    case .withdraw: .withdraw
    case .transfer: .transfer
    case .requestWithdrawal: .requestWithdrawal
    case .moveWithdrawal: .moveWithdrawal
    case .addAsset: .addAsset
    case .addSymbol: .addSymbol
    case .setSymbolStatus: .setSymbolStatus
    case .setSymbolFilters: .setSymbolFilters
    case .setAssetLimit: .setAssetLimit
    case .setExchangeLimits: .setExchangeLimits
    case .setCommission: .setCommission
    case .setDiscount: .setDiscount
    case .setSymbolDiscount: .setSymbolDiscount
    case .setAccountDiscount: .setAccountDiscount
    case .setBehaviour: .setBehaviour
    case .setFeatures: .setFeatures
    case .genesis: .genesis
    case .setTradeGroup: .setTradeGroup
    case .setSelfTradeRules: .setSelfTradeRules
    case .people: .people
    case .proven: .proven
    case .money: .money
    }
  }

  private static func encodeBody(_ command: Command, into writer: inout ByteWriter) {
    switch command {
    case .placeOrder(let order): encode(order, into: &writer)
    case .cancelOrder(let cancel): encode(cancel, into: &writer)
    case .cancelAllOrders(let cancel): encode(cancel, into: &writer)
    case .cancelReplace(let replace): encode(replace, into: &writer)
    case .amendOrder(let amend): encode(amend, into: &writer)
    case .placeOrderList(let list): encode(list, into: &writer)
    case .cancelOrderList(let cancel): encode(cancel, into: &writer)
    case .setCountdown(let set): encode(set, into: &writer)
    case .endListening(let end): writer.i64(end.until)
    case .createAccount(let create):
      writer.text(create.name)
      writer.u16(create.permissions.rawValue)
      writer.orderLimits(create.limits)
      writer.text(create.apiKey)
      writer.blob16(create.sealedSecret)
      writer.u64(create.parent.value)
    case .createKey(let create):
      writer.u64(create.account.value)
      writer.u16(create.permissions.rawValue)
      writer.text(create.apiKey)
      writer.blob16(create.sealedSecret)
      if create.terms != .plain { writer.keyTerms(create.terms) }
    case .revokeKey(let revoke): writer.text(revoke.apiKey)
    case .setOrderLimits(let set):
      writer.u64(set.account.value)
      writer.orderLimits(set.limits)
    case .deposit(let funds), .withdraw(let funds): encode(funds, into: &writer)
    case .transfer(let transfer): encode(transfer, into: &writer)
    case .requestWithdrawal(let request): encode(request, into: &writer)
    case .moveWithdrawal(let move): encode(move, into: &writer)
    case .addAsset(let asset):
      writer.text(asset.name)
      writer.u8(asset.scale)
    case .addSymbol(let symbol): encode(symbol, into: &writer)
    case .setSymbolStatus(let set):
      writer.u32(set.symbol.value)
      writer.u8(set.status.rawValue)
    case .setSymbolFilters(let set): encode(set, into: &writer)
    case .setAssetLimit(let set): encode(set, into: &writer)
    case .setExchangeLimits(let limits): writer.exchangeLimits(limits)
    case .setCommission(let set): encode(set, into: &writer)
    case .setDiscount(let discount): writer.discount(discount)
    case .setSymbolDiscount(let set):
      writer.u32(set.symbol.value)
      writer.bool(set.isOffered)
    case .setAccountDiscount(let set):
      writer.u64(set.account.value)
      writer.bool(set.isUsed)
    case .setBehaviour(let set): writer.u32(set.version)
    case .setFeatures(let features): writer.u32(features.rawValue)
    case .genesis(let mark):
      writer.text(mark.clusterID)
      writer.blob16(mark.hash)
    case .setTradeGroup(let set):
      writer.u64(set.account.value)
      writer.i64(set.group.value)
    case .setSelfTradeRules(let set):
      writer.u32(set.symbol.value)
      writer.selfTradeRules(set.rules)
    case .people(let command): PeopleCodec.encode(command, into: &writer)
    case .proven(let proven): encode(proven, into: &writer)
    case .money(let command): MoneyCodec.encode(command, into: &writer)
    }
  }

  private static func decodeBody(
    _ kind: Kind, _ layout: UInt16, _ r: inout ByteReader
  ) throws(WireError) -> Command {
    switch kind {
    case .placeOrder: return .placeOrder(try placeOrder(&r, version: layout))
    case .cancelOrder: return .cancelOrder(try cancelOrder(&r))
    case .cancelAllOrders: return .cancelAllOrders(try cancelAllOrders(&r))
    case .cancelReplace: return .cancelReplace(try cancelReplace(&r))
    case .amendOrder: return .amendOrder(try amendOrder(&r))
    case .placeOrderList: return .placeOrderList(try placeOrderList(&r))
    case .cancelOrderList: return .cancelOrderList(try cancelOrderList(&r))
    case .setCountdown: return .setCountdown(try setCountdown(&r))
    case .endListening: return .endListening(EndListening(until: try r.i64()))
    case .createAccount:
      return .createAccount(
        CreateAccount(
          name: try r.text(limit: Limit.name), permissions: try r.permissions(),
          limits: try r.orderLimits(), apiKey: try r.text(limit: Limit.apiKey),
          sealedSecret: try r.blob16(limit: Limit.sealedSecret),
          parent: layout >= 2 ? AccountID(try r.u64()) : .operator))
    case .createKey:
      return .createKey(
        CreateKey(
          account: AccountID(try r.u64()), permissions: try r.permissions(),
          apiKey: try r.text(limit: Limit.apiKey),
          sealedSecret: try r.blob16(limit: Limit.sealedSecret),
          terms: layout >= 2 ? try r.keyTerms() : .plain))
    case .revokeKey: return .revokeKey(RevokeKey(apiKey: try r.text(limit: Limit.apiKey)))
    case .setOrderLimits:
      return .setOrderLimits(
        SetOrderLimits(account: AccountID(try r.u64()), limits: try r.orderLimits()))
    case .deposit: return .deposit(try funds(&r))
    case .withdraw: return .withdraw(try funds(&r))
    case .transfer: return .transfer(try transfer(&r))
    case .requestWithdrawal: return .requestWithdrawal(try requestWithdrawal(&r))
    case .moveWithdrawal: return .moveWithdrawal(try moveWithdrawal(&r))
    case .addAsset:
      return .addAsset(AddAsset(name: try r.text(limit: Limit.asset), scale: try r.u8()))
    case .addSymbol: return .addSymbol(try addSymbol(layout, &r))
    case .setSymbolStatus:
      return .setSymbolStatus(
        SetSymbolStatus(symbol: SymbolID(try r.u32()), status: try r.symbolStatus()))
    case .setSymbolFilters: return .setSymbolFilters(try setSymbolFilters(&r))
    case .setAssetLimit: return .setAssetLimit(try setAssetLimit(&r))
    case .setExchangeLimits: return .setExchangeLimits(try r.exchangeLimits())
    case .setCommission: return .setCommission(try accountCommission(&r))
    case .setDiscount: return .setDiscount(try r.discount())
    case .setSymbolDiscount: return .setSymbolDiscount(try setSymbolDiscount(&r))
    case .setAccountDiscount: return .setAccountDiscount(try setAccountDiscount(&r))
    case .setBehaviour: return .setBehaviour(SetBehaviour(version: try r.u32()))
    case .setFeatures: return .setFeatures(Features(rawValue: try r.u32()))
    case .genesis:
      return .genesis(
        GenesisMark(
          clusterID: try r.text(limit: Limit.name), hash: try r.blob16(limit: Limit.hash)))
    case .setTradeGroup:
      return .setTradeGroup(
        SetTradeGroup(account: AccountID(try r.u64()), group: TradeGroupID(try r.i64())))
    case .setSelfTradeRules:
      return .setSelfTradeRules(
        SetSelfTradeRules(symbol: SymbolID(try r.u32()), rules: try r.selfTradeRules()))
    case .people: return .people(try PeopleCodec.decode(&r))
    case .proven: return .proven(try proven(&r))
    case .money: return .money(try MoneyCodec.decode(&r))
    }
  }
}

// Codecs for the larger command bodies.
extension CommandCodec {
  private static func encode(_ set: AccountCommission, into writer: inout ByteWriter) {
    writer.u64(set.account.value)
    writer.u32(set.symbol.value)
    writer.commission(set.commission)
  }

  private static func accountCommission(
    _ r: inout ByteReader
  ) throws(WireError) -> AccountCommission {
    AccountCommission(
      account: AccountID(try r.u64()), symbol: SymbolID(try r.u32()),
      commission: try r.commission())
  }

  private static func encode(_ proven: ProvenCommand, into writer: inout ByteWriter) {
    writer.proof(proven.proof)
    writer.blob16(proven.device)
    encode(inner: proven.command, into: &writer)
  }

  private static func proven(_ r: inout ByteReader) throws(WireError) -> ProvenCommand {
    let (proof, device) = (try r.proof(), try r.blob16(limit: AuditNote.sealedMax))
    return ProvenCommand(proof: proof, command: try inner(&r), device: device)
  }

  /// Encodes a command nested in another value.
  package static func encode(inner command: Command, into writer: inout ByteWriter) {
    let kind = kind(of: command)
    writer.u16(kind.rawValue)
    writer.u16(version(of: command, kind))
    encodeBody(command, into: &writer)
  }

  package static func inner(_ r: inout ByteReader) throws(WireError) -> Command {
    // Allow only one level of nesting, to bound recursion. `setBehaviour` cannot be nested, because
    // nodes check for a version raise without looking inside other commands.
    guard let kind = Kind(rawValue: try r.u16()), kind != .proven, kind != .setBehaviour else {
      throw .invalid("command kind")
    }
    let layout = try r.u16()
    guard layout >= 1, layout <= version(of: kind) else { throw .invalid("command version") }
    return try decodeBody(kind, layout, &r)
  }

  private static func encode(_ cancel: CancelAllOrders, into writer: inout ByteWriter) {
    writer.u64(cancel.account.value)
    writer.u32(cancel.symbol.value)
    cancel.cancelClientOrderID.encode(into: &writer)
  }

  private static func cancelAllOrders(_ r: inout ByteReader) throws(WireError) -> CancelAllOrders {
    CancelAllOrders(
      account: AccountID(try r.u64()), symbol: SymbolID(try r.u32()),
      cancelClientOrderID: try ShortText.decode(&r))
  }

  private static func encode(_ set: SetCountdown, into writer: inout ByteWriter) {
    writer.u64(set.account.value)
    writer.u32(set.symbol?.value ?? 0)
    writer.i64(set.duration)
  }

  private static func setCountdown(_ r: inout ByteReader) throws(WireError) -> SetCountdown {
    let account = AccountID(try r.u64())
    let symbol = try r.u32()
    return SetCountdown(
      account: account, symbol: symbol == 0 ? nil : SymbolID(symbol), duration: try r.i64())
  }

  private static func encode(_ funds: Funds, into writer: inout ByteWriter) {
    writer.u64(funds.account.value)
    writer.u32(funds.asset.value)
    writer.i64(funds.amount)
    writer.text(funds.id)
  }

  private static func funds(_ r: inout ByteReader) throws(WireError) -> Funds {
    Funds(
      account: AccountID(try r.u64()), asset: AssetID(try r.u32()), amount: try r.i64(),
      id: try r.text(limit: Limit.evidence))
  }

  private static func encode(_ symbol: AddSymbol, into writer: inout ByteWriter) {
    writer.text(symbol.name)
    writer.text(symbol.base)
    writer.text(symbol.quote)
    writer.filters(symbol.filters)
    writer.i64(symbol.makerRate)
    writer.i64(symbol.takerRate)
    writer.rules(symbol.filters.rules)
  }

  private static func addSymbol(
    _ version: UInt16, _ r: inout ByteReader
  ) throws(WireError) -> AddSymbol {
    var add = AddSymbol(
      name: try r.text(limit: Limit.symbol), base: try r.text(limit: Limit.asset),
      quote: try r.text(limit: Limit.asset), filters: try r.filters(), makerRate: try r.i64(),
      takerRate: try r.i64())
    if version >= 2 { add.filters.rules = try r.rules() }
    add.isHalted = version == 3
    return add
  }
}
