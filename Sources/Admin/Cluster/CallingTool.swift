// CallingTool: recognises Castle's backups and connectors by their User-Agent, and rejects those that are too old for
// the behaviour version.
//
// Invariant: the automatic raise waits for every tool that it would cut off.
// Not here: the waiting (PendingRaise).

import Gateway
import Replica
import Schema
import Support

/// A request's sender, as one kind of client.
public struct CallingTool: Sendable {
  public let kind: ReleaseRecord.Tool
  /// Whether it is of an earlier release than this node or, for `plainClient`, lacks TLS.
  public let isOld: Bool
  public let address: String

  /// Describes the sender of a request without TLS. No other request shows that it has changed, because one machine
  /// can run several clients.
  init(exposing request: HTTPRequest) {
    (kind, isOld) = (.plainClient, true)
    address = request.address.ip?.description ?? request.address.group
  }

  /// Returns `nil` unless the sender is a backup or a connector.
  ///
  /// - Parameter route: the path of the request's row in the route table.
  init?(_ request: HTTPRequest, route: String) {
    let agent = (request.browser?.program ?? "").split(separator: "/", maxSplits: 1)
    switch agent.first {
    case "excustody": kind = .connector
    case "exctl" where route.prefix { $0 != "/" } == "log" || route.hasPrefix("snapshots"):
      kind = .backup
    default: return nil
    }
    // Releases up to 0.6 send no version.
    isOld = Self.release(agent.dropFirst().first ?? "").lexicographicallyPrecedes(
      Self.release(ProductVersion.current[...]))
    address = request.address.ip?.description ?? request.address.group
  }

  /// Returns the major and minor number. Patch releases add no behaviour version.
  private static func release(_ version: Substring) -> [Int] {
    version.split(separator: ".").prefix(2).compactMap { Int($0) }
  }
}

extension ReleaseRecord.Tool {
  /// The name of the binary.
  var program: String { self == .backup ? "exctl" : "excustody" }

  /// The parts of a message about an outdated client of this kind.
  public var shortcoming: (client: String, problem: String, remedy: String) {
    self == .plainClient
      ? ("client", "uses the admin API without TLS", "give it an https URL")
      : ("\(self)", "runs an earlier release", "upgrade \(program)")
  }
}

extension AdminAPI {
  /// The response to another machine's request without TLS.
  public static var needsTLS: Response {
    AdminResponse.error(
      AdminFailure(
        403,
        "the admin port serves other machines only with TLS; use an https URL, and set admin-tls-certificate if the node has no certificate",
        code: "tls"))
  }
}

extension AdminContext {
  /// Records an authorised request's sender. Rejects a backup or connector that does not know the behaviour version.
  func admitTool(route: String) throws(AdminRequestError) {
    if request.isExposed { status.noteTool(CallingTool(exposing: request)) }
    guard let tool = CallingTool(request, route: route) else { return }
    status.noteTool(tool)
    // From release 0.6 on, a connector's writes name its lease.
    let predatesLeases =
      tool.kind == .connector && request.method == "POST" && route != "custody/lease"
      && queryText("lease") == nil
    guard tool.isOld, catalog.behaviour > Behaviour.minimum || predatesLeases else { return }
    // Not 400 or 409, which a connector takes as the rejection of one deposit or payment.
    throw .failure(
      AdminFailure(
        426,
        "this \(tool.kind.program) is too old for behaviour version \(catalog.behaviour): upgrade it to release"
          + " \(ProductVersion.current)", code: "upgrade"))
  }
}
