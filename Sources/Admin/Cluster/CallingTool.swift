// CallingTool: recognises Castle's backups and connectors by their User-Agent, and rejects those that are too old for
// the behaviour version.
//
// Invariant: the automatic raise waits for every tool that it would cut off.
// Not here: the waiting (PendingRaise).

import Gateway
import Replica
import Schema
import Support

/// A request's sender, if it is a backup or a connector.
public struct CallingTool: Sendable {
  public let kind: ReleaseRecord.Tool
  /// Whether it is of an earlier release than this node.
  public let isOld: Bool
  public let address: String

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
  public var program: String { self == .backup ? "exctl" : "excustody" }
}

extension AdminContext {
  /// Records the request of a backup or connector, and rejects it if that tool does not know the behaviour version.
  func admitTool(route: String) throws(AdminRequestError) {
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
