// FundsState+Findings: stores the findings that connectors report and operators dismiss.
//
// Invariant: only an operator dismisses a finding, and a new report does not undo that.
// Not here: finding the problems, and acting on a dismissal (excustody).

import Schema

extension FundsState {
  mutating func reportFinding(
    _ reported: ConnectorFinding, _ stamp: Int64, _ shared: inout SharedState
  )
    throws(Rejection) -> Reply
  {
    guard networks.chain(reported.network) != nil else { throw .networkClosed }
    guard Names.isPrintable(reported.id, 1...CommandCodec.Limit.address),
      ConnectorFinding.isValid(text: reported.text)
    else { throw .invalidDefinition }
    let old = custody.finding(reported.network, reported.id)
    guard old != nil || custody.findingCount(reported.network) < ConnectorFinding.countMax else {
      throw shared.reached(.findings)
    }
    var finding = reported
    finding.isDismissed = reported.isDismissible && old?.isDismissed == true
    finding.foundAt = old?.foundAt ?? stamp
    custody.set(finding: finding, reported.network, reported.id, &shared.writer)
    return .done
  }

  mutating func dismissFinding(
    _ network: String, _ id: String, note: String, _ shared: inout SharedState
  )
    throws(Rejection) -> Reply
  {
    try shared.check(note: note)
    guard var finding = custody.finding(network, id), finding.isDismissible else {
      throw .reviewRefused
    }
    finding.isDismissed = true
    custody.set(finding: finding, network, id, &shared.writer)
    return .done
  }
}
