// Identifiers: the id types of the replicated state. `apply` allocates ids from counters and never
// reuses them. The counters skip ahead after a restore (Restore, SerialID).
//
// Not here: API key strings and secrets, which the API layer generates randomly.

/// An account id. 0 is the operator (the admin port); `fees` and `custody` are system accounts.
public struct AccountID: Hashable, Comparable, Sendable {
  public let value: UInt64
  @inlinable public init(_ value: UInt64) { self.value = value }
  @inlinable public static func < (a: Self, b: Self) -> Bool { a.value < b.value }

  /// The operator, which has no balances and may send every administrative command.
  @inlinable public static var `operator`: AccountID { AccountID(0) }
  /// The counterparty of deposits and withdrawals. Its balance is the negative of all other
  /// balances combined.
  @inlinable public static var custody: AccountID { AccountID(1) }
  /// Receives commissions.
  @inlinable public static var fees: AccountID { AccountID(2) }
  /// The first customer account. Lower ids are reserved for the exchange.
  @inlinable public static var firstCustomer: AccountID { AccountID(1001) }
}

/// The id of an asset, such as BTC. Never reused.
public struct AssetID: Hashable, Comparable, Sendable {
  public let value: UInt32
  @inlinable public init(_ value: UInt32) { self.value = value }
  @inlinable public static func < (a: Self, b: Self) -> Bool { a.value < b.value }
}

/// The id of a trading pair, such as BTCUSDT. Never reused.
public struct SymbolID: Hashable, Comparable, Sendable {
  public let value: UInt32
  @inlinable public init(_ value: UInt32) { self.value = value }
  @inlinable public static func < (a: Self, b: Self) -> Bool { a.value < b.value }
}

/// An order id, unique within its symbol and starting at 1.
public struct OrderID: Hashable, Comparable, Sendable {
  public let value: Int64
  @inlinable public init(_ value: Int64) { self.value = value }
  @inlinable public static func < (a: Self, b: Self) -> Bool { a.value < b.value }
}

/// A trade id, sequential within its symbol and starting at 1.
public struct TradeID: Hashable, Comparable, Sendable {
  public let value: Int64
  @inlinable public init(_ value: Int64) { self.value = value }
  @inlinable public static func < (a: Self, b: Self) -> Bool { a.value < b.value }
}

/// An order list id, unique across all symbols and starting at 1.
public struct OrderListID: Hashable, Comparable, Sendable {
  public let value: Int64
  @inlinable public init(_ value: Int64) { self.value = value }
  @inlinable public static func < (a: Self, b: Self) -> Bool { a.value < b.value }

  /// No list.
  @inlinable public static var none: OrderListID { OrderListID(-1) }
}

/// A prevented match id, sequential within its symbol and starting at 1.
public struct PreventedMatchID: Hashable, Comparable, Sendable {
  public let value: Int64
  @inlinable public init(_ value: Int64) { self.value = value }
  @inlinable public static func < (a: Self, b: Self) -> Bool { a.value < b.value }
}

/// The id of an order change other than a trade, unique within its symbol and starting at 1.
public struct ExecutionID: Hashable, Comparable, Sendable {
  public let value: Int64
  @inlinable public init(_ value: Int64) { self.value = value }
  @inlinable public static func < (a: Self, b: Self) -> Bool { a.value < b.value }
}

/// The id of a group of accounts that self-trade prevention treats as one account.
public struct TradeGroupID: Hashable, Comparable, Sendable {
  public let value: Int64
  @inlinable public init(_ value: Int64) { self.value = value }
  @inlinable public static func < (a: Self, b: Self) -> Bool { a.value < b.value }

  /// No group.
  @inlinable public static var none: TradeGroupID { TradeGroupID(-1) }
}

/// The id of an API key or session in the replicated state. 0 is the admin port.
public struct KeyID: Hashable, Comparable, Sendable {
  public let value: UInt64
  @inlinable public init(_ value: UInt64) { self.value = value }
  @inlinable public static func < (a: Self, b: Self) -> Bool { a.value < b.value }

  /// The admin port, authenticated by its own token.
  @inlinable public static var admin: KeyID { KeyID(0) }
}

/// Identifies a request for duplicate detection. A request runs once, and a retry receives the
/// original result.
public struct RequestID: Hashable, Sendable {
  public let words: (UInt64, UInt64, UInt64, UInt64)
  public init(_ a: UInt64, _ b: UInt64, _ c: UInt64, _ d: UInt64) { words = (a, b, c, d) }

  /// Creates an id from 32 big-endian bytes, such as a SHA-256 hash. Traps on any other length.
  public init(bytes: [UInt8]) { self = bytes.withUnsafeBytes(Self.init(raw:)) }

  package init(raw bytes: UnsafeRawBufferPointer) {
    precondition(bytes.count == 32, "a request id must have 32 bytes")
    func word(_ i: Int) -> UInt64 {
      bytes.loadUnaligned(fromByteOffset: i, as: UInt64.self).bigEndian
    }
    words = (word(0), word(8), word(16), word(24))
  }

  public static func == (a: Self, b: Self) -> Bool { a.words == b.words }
  public func hash(into hasher: inout Hasher) {
    hasher.combine(words.0)
    hasher.combine(words.1)
    hasher.combine(words.2)
    hasher.combine(words.3)
  }
}
