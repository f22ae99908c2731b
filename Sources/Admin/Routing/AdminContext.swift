// AdminContext: one authenticated admin request. Gives handlers its query, its body and the objects
// that it names.
//
// Not here: submitting commands (AdminContext+Commands), permissions (AdminRouting).

import Gateway
import Market
import Schema
import Support

/// The reason why a request produced no action.
enum AdminRequestError: Error {
  case failure(AdminFailure)
  /// The name is unknown to this node, but may have just been added through another node.
  case unknownName(AdminFailure)
  /// The path does not support the request's method.
  case wrongMethod(allowed: String)
}

/// A request and the state needed to handle it.
///
/// This is a class because every handler holds one, and the code to copy a struct of this size doubles the module.
final class AdminContext: Sendable {
  let request: HTTPRequest
  let catalog: Catalog
  let secrets: SecretBox
  let status: NodeStatus
  let time: Int64
  /// Whether the catalog is at least as new as the request.
  let isFresh: Bool
  let caller: AdminCaller
  let authenticator: OperatorAuthenticator?
  let vault: Vault?
  private let created = ContinuousClock.now

  init(
    request: HTTPRequest, catalog: Catalog, secrets: SecretBox, status: NodeStatus, time: Int64,
    isFresh: Bool, caller: AdminCaller, authenticator: OperatorAuthenticator?, vault: Vault?
  ) {
    self.request = request
    self.catalog = catalog
    self.secrets = secrets
    self.status = status
    self.time = time
    self.isFresh = isFresh
    self.caller = caller
    self.authenticator = authenticator
    self.vault = vault
  }

  /// Returns the context for a step of a long request, whose commands need a new deadline.
  func later(body: [UInt8]? = nil) -> AdminContext {
    var request = request
    request.body = body ?? request.body
    return AdminContext(
      request: request, catalog: catalog, secrets: secrets, status: status,
      time: time + Int64(created.duration(to: .now) / .microseconds(1)), isFresh: isFresh,
      caller: caller,
      authenticator: authenticator, vault: vault)
  }

  // MARK: Names

  /// Returns the account with this name or numeric id.
  func account(_ text: String) throws(AdminRequestError) -> AccountInfo {
    let byID = text.allSatisfy(\.isNumber) ? UInt64(text).map { AccountID($0) } : nil
    if let account = byID.map({ catalog.directory.account($0) })
      ?? catalog.directory.account(named: text)
    {
      return account
    }
    throw .unknownName(AdminFailure(404, "no such account: \(text.prefix(64))"))
  }

  func asset(_ name: String) throws(AdminRequestError) -> AssetInfo {
    if let asset = catalog.asset(named: name) ?? catalog.asset(named: PastedText.name(name)) {
      return asset
    }
    throw .unknownName(AdminFailure(404, "no such asset: \(name.prefix(64))"))
  }

  func symbol(_ name: String) throws(AdminRequestError) -> SymbolInfo {
    if let symbol = catalog.symbol(named: name) ?? catalog.symbol(named: PastedText.name(name)) {
      return symbol
    }
    throw .unknownName(AdminFailure(404, "no such symbol: \(name.prefix(64))"))
  }

  /// Resolves the `asset` field, ignoring case. The catalog must be up to date.
  func asset(in fields: inout AdminFields, named field: String = "asset") throws(AdminFailure)
    -> AssetInfo
  {
    let name = PlainText.trimmed(try fields.text(field))
    guard let asset = catalog.asset(named: name) ?? catalog.asset(named: PastedText.name(name))
    else {
      throw AdminFailure(404, "no such asset: \(name.prefix(64))")
    }
    return asset
  }

  /// Returns the user with this id or login name.
  func user(_ text: String) throws(AdminRequestError) -> User {
    let byNumber = text.allSatisfy(\.isNumber) ? UInt64(text).map { UserID($0) } : nil
    if let user = byNumber.flatMap({ catalog.directory.user($0) }) { return user }
    if let name = LoginName(text), let authenticator,
      let user = authenticator.vault.user(named: name, in: catalog.directory)
    {
      return user
    }
    throw .unknownName(AdminFailure(404, "no such user: \(text.prefix(64))"))
  }

  // MARK: Preconditions

  func requireAuthenticator() throws(AdminRequestError) -> OperatorAuthenticator {
    guard let authenticator else {
      throw .failure(
        AdminFailure(
          503,
          "logins require a cluster secret, and an admin port on loopback, TLS or an https public-url"
        ))
    }
    return authenticator
  }

  /// Rejects a name that is in use. The engine alone could miss it during secret rotation, when the
  /// name may be hashed with the other secret.
  func requireUnusedName(_ name: LoginName, _ authenticator: OperatorAuthenticator)
    throws(AdminRequestError)
  {
    guard authenticator.vault.holder(of: name, in: catalog) == nil else {
      throw .failure(Rejection.userExists.adminFailure)
    }
  }

  /// Rejects a report about a backup whose `exchangeId` is that of another exchange.
  func requireOwnExchange(_ fields: inout AdminFields) throws(AdminFailure) {
    let (exchange, own) = (try fields.text("exchangeId"), status.replica.exchangeID)
    guard exchange == own else {
      throw AdminFailure(
        409, "the backup is of exchange \(exchange.prefix(32)), but this node belongs to '\(own)'")
    }
  }

  /// Throws if the catalog may be stale, so that the request is retried after a read barrier.
  func requireFreshCatalog() throws(AdminRequestError) {
    guard isFresh else {
      throw .unknownName(AdminFailure(503, "this node's state may be out of date; retry"))
    }
  }

  // MARK: Query and body

  /// Returns an integer query parameter, or `nil` if it is absent.
  func queryInteger(_ name: String, in range: ClosedRange<Int64>) throws(AdminRequestError)
    -> Int64?
  {
    guard let text = queryText(name) else { return nil }
    guard let value = Int64(text), range.contains(value) else {
      let bounds = "\(range.lowerBound) to \(range.upperBound)"
      throw .failure(AdminFailure(400, "\(name) must be an integer from \(bounds)"))
    }
    return value
  }

  /// Returns a percent-decoded query parameter, or `nil` if it is absent.
  func queryText(_ name: String) -> String? {
    let query = String(decoding: request.query, as: UTF8.self)
    for part in query.split(separator: "&") where part.hasPrefix(name + "=") {
      return Self.unescaped(part.dropFirst(name.count + 1))
    }
    return nil
  }

  /// Decodes the percent escapes of a path segment or query value.
  static func unescaped(_ text: Substring) -> String {
    var bytes: [UInt8] = []
    var rest = text.utf8[...]
    while let byte = rest.popFirst() {
      let digits = rest.prefix(2)
      if byte == UInt8(ascii: "%"), digits.count == 2,
        let value = UInt8(String(decoding: digits, as: UTF8.self), radix: 16)
      {
        bytes.append(value)
        rest = rest.dropFirst(2)
      } else {
        bytes.append(byte)
      }
    }
    return String(decoding: bytes, as: UTF8.self)
  }

  /// Parses the JSON body with `body`, and rejects any field that it did not read.
  func readBody<T>(
    _ body: (inout AdminFields) throws(AdminFailure) -> T
  ) throws(AdminRequestError) -> T {
    do throws(AdminFailure) {
      var fields = try AdminFields(parsing: request.body)
      let result = try body(&fields)
      try fields.finish()
      return result
    } catch {
      throw .failure(error)
    }
  }
}
