// FindingHandlers: routes with which connectors show their findings, and operators dismiss them.
//
// Invariant: every call is safe to repeat.
// Not here: the rules (Engine's FundsState+Findings).

import Gateway
import Market
import Schema
import Support

/// The routes for connectors' findings. A finding is named by `{network, id}`.
struct FindingHandlers: AdminHandlers {
  let context: AdminContext

  /// Lists the findings, oldest first: `?network=&dismissed=&offset=&limit=`. `dismissed=true` includes the dismissed
  /// ones that their connector has not removed yet.
  func list() throws(AdminRequestError) -> Action {
    let (network, page) = (context.queryText("network")?.uppercased(), try context.optionalPage())
    let withDismissed = try context.queryChoice("dismissed", of: ["true", "false"]) == "true"
    return .reading { model in
      let all = try model.findings(network: network).filter { withDismissed || !$0.isDismissed }
      return AdminResponse.list("findings", all, page: page, at: model.appliedIndex) { finding, w in
        w.field("network", finding.network)
        w.field("id", finding.id)
        w.field("text", finding.text)
        w.field("dismissible", finding.isDismissible)
        w.field("dismissed", finding.isDismissed)
        w.field("foundAt", finding.foundAt)
      }
    }
  }

  /// Adds or updates `{network, id, text, dismissible?}`.
  func report() throws(AdminRequestError) -> Action {
    let finding = try context.readBody { fields throws(AdminFailure) in
      let (network, id) = try Self.name(&fields)
      let text = PlainText.trimmed(try fields.text("text"))
      guard ConnectorFinding.isValid(text: text) else {
        throw fields.invalid(
          "text", "must be 1 to \(ConnectorFinding.textMax) printable ASCII characters")
      }
      return ConnectorFinding(
        network: network, id: id, text: text,
        isDismissible: try fields.optionalFlag("dismissible") ?? true)
    }
    return write(.reportFinding(finding), finding.network, finding.id)
  }

  func remove() throws(AdminRequestError) -> Action {
    let (network, id) = try context.readBody { fields throws(AdminFailure) in try Self.name(&fields)
    }
    return write(.removeFinding(network: network, id: id), network, id)
  }

  /// Dismisses `{network, id, note?}`.
  func dismiss() throws(AdminRequestError) -> Action {
    let (network, id, note) = try context.readBody { fields throws(AdminFailure) in
      let (network, id) = try Self.name(&fields)
      return (network, id, try fields.note())
    }
    let dismissal = write(.dismissFinding(network: network, id: id, note: note), network, id)
    return .withState { model in
      guard let finding = try model.findings(network: network).first(where: { $0.id == id }) else {
        let problem =
          "\(network) has no finding \(id); it may be resolved or dismissed, see 'exctl connector findings'"
        return .respond(AdminResponse.error(AdminFailure(404, problem)))
      }
      let problem = "the finding \(id) cannot be dismissed; it disappears when its cause is gone"
      return finding.isDismissible
        ? dismissal : .respond(AdminResponse.error(AdminFailure(409, problem)))
    }
  }

  private static func name(_ fields: inout AdminFields) throws(AdminFailure) -> (
    network: String, id: String
  ) {
    (try fields.networkName(), try fields.word("id", 1...CommandCodec.Limit.address))
  }

  private func write(_ command: CustodyCommand, _ network: String, _ id: String) -> Action {
    context.write(.funds(.custody(command))) { _, w in
      w.field("network", network)
      w.field("id", id)
    }
  }
}
