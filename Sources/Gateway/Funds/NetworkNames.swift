// NetworkNames: the names under which customers see networks, such as "Tron (TRC20)" for TRX.
//
// Requests and stored rows always use the network's code.
// Not here: parsing the setting (Node's WebSettings).

/// Display names by network code.
public struct NetworkNames: Sendable {
  public var byCode: [String: String] = [:]

  public init() {}

  /// Returns the network's display name, or its code if it has none.
  public subscript(code: String) -> String { byCode[code] ?? code }
}
