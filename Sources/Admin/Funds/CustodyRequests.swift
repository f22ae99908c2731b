// CustodyRequests: reads the parameters and fields that the custody routes share, and writes their pages.
//
// Not here: the routes (CustodyHandlers, PaymentHandlers, WalletHandlers, DepositReviewHandlers).

import Gateway
import Market
import Schema
import Support
import Wire

/// The parameters `network`, `after` and `limit` of a list.
struct PageQuery: Sendable {
  static let limitMax: Int64 = 1_000

  let network: String?
  let after: [UInt8]?
  let limit: Int
  /// Whether the request has none of the parameters.
  let isEmpty: Bool

  init(_ context: AdminContext) throws(AdminRequestError) {
    network = context.queryText("network")?.uppercased()
    let cursor = context.queryText("after")
    after = cursor.flatMap { Hex.decode($0.utf8) }
    guard (cursor == nil) == (after == nil) else {
      throw .failure(AdminFailure(400, "after must be the value of next in the previous page"))
    }
    let maximum = try context.queryInteger("limit", in: 1...Self.limitMax)
    limit = Int(maximum ?? Self.limitMax)
    isEmpty = network == nil && cursor == nil && maximum == nil
  }

  func includes(_ network: String) -> Bool { self.network == nil || self.network == network }
}

extension AdminResponse {
  /// Returns `{name: [...], next}`, where `next` is the cursor of the next page or null.
  static func page<Element>(
    _ name: StaticString, _ elements: [Element], next: String?, at index: UInt64,
    _ write: (Element, inout JSONWriter) -> Void
  ) -> Response {
    list(name, elements, at: index, rest: { $0.field("next", optional: next) }, write)
  }

  /// Returns a JSON object as of log index `index`.
  static func object(at index: UInt64, _ fields: (inout JSONWriter) -> Void) -> Response {
    at(index, .json { w in w.object { fields(&$0) } })
  }
}

extension Action {
  /// Responds from the current state, or with 500 if it cannot be read.
  static func reading(_ respond: @escaping @Sendable (ReadModel) throws -> Response) -> Action {
    .read(linearizable: true) { model in (try? respond(model)) ?? AdminResponse.unreadable }
  }
}

extension AdminContext {
  /// The identity under which the caller's claims are recorded.
  var connector: UserID {
    switch caller {
    case .token: .nobody
    case .user(let login): login.user.id
    }
  }

  /// Whether the caller is a service with the custody role.
  var isConnector: Bool {
    if case .user(let login) = caller { login.user.roles.contains(.custody) } else { false }
  }

  /// Returns the choice that a query parameter names, or `nil` if the parameter is absent.
  func queryChoice(_ name: String, of choices: [String]) throws(AdminRequestError) -> String? {
    guard let text = queryText(name)?.lowercased() else { return nil }
    guard choices.contains(text) else {
      throw .failure(AdminFailure(400, "\(name) must be one of \(choices.joined(separator: ", "))"))
    }
    return text
  }
}

extension AdminFields {
  /// Reads a printable ASCII field without spaces. The field is optional if `count` includes 0.
  mutating func word(_ name: String, _ count: ClosedRange<Int>) throws(AdminFailure) -> String {
    let word = PlainText.trimmed(
      count.contains(0) ? try optionalText(name) ?? "" : try text(name))
    guard isPrintable(word, count) else {
      throw invalid(
        name,
        "must be \(count.lowerBound) to \(count.upperBound) printable ASCII characters without spaces"
      )
    }
    return word
  }

  /// Reads the index of a transaction's output.
  mutating func output() throws(AdminFailure) -> UInt32? {
    try optionalInteger("output", in: 0...Int64(UInt32.max)).map { UInt32($0) }
  }
}

extension Network {
  /// Rejects a destination that a customer could not withdraw to.
  func require(address: String, tag: String) throws(AdminFailure) {
    try requireFormat(address)
    do throws(FundsRejection) { try check(address: address, tag: tag) } catch {
      let remedy =
        tagPattern.isEmpty ? "" : " On \(name), the tag (--tag) has the form \(tagPattern)"
      throw AdminFailure(400, error.error.message + remedy)
    }
  }

  /// Rejects an address that does not have the network's format.
  func requireFormat(_ address: String) throws(AdminFailure) {
    guard !rejectsAsZero(address) else {
      throw AdminFailure(400, "\(address) is the zero address, whose funds are lost; use another")
    }
    guard !hasFormat(address) else { return }
    throw AdminFailure(
      400, "\(address) is not a valid address on \(name) (\(addressFormat)); check it for a typo")
  }
}

extension Review {
  /// The names of the states in the admin API.
  static let names = State.allCases.map { Review($0).text }

  var text: String { state == .unreviewed ? "none" : "\(state)" }

  func write(to w: inout JSONWriter) {
    w.field("review", text)
    w.field("reason", reason)
  }
}

extension Withdrawal {
  /// Writes `txId`, `output` and `replaced`.
  func writeTransactions(to w: inout JSONWriter) {
    w.field("txId", transaction)
    w.field("output", optional: output)
    w.key("replaced")
    w.array { w in for id in replaced { w.string(id) } }
  }
}

extension Catalog {
  /// Returns the name and scale of an asset.
  func terms(of id: AssetID) -> (name: String, scale: Int) {
    (asset(id)?.name ?? String(id.value), Int(asset(id)?.scale ?? 0))
  }

  /// Formats an amount for a message.
  func text(_ amount: Int64, of asset: AssetID) -> String {
    let (name, scale) = terms(of: asset)
    return "\(CommandFields.decimal(signed: amount, scale: scale)) \(name)"
  }
}
