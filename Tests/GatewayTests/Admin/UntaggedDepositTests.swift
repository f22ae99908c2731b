// UntaggedDepositTests: the bounded list of deposits without a valid tag.

import Market
import Schema
import Testing

@testable import Admin
@testable import Gateway

@Suite struct UntaggedDepositTests {
  @Test
  func `a recorded deposit becomes an item, and the list says when older records are not read`()
    throws
  {
    let admin = try AdminFixture()
    func record(_ action: String, _ details: String) throws {
      let note = AuditNote(subject: .untaggedDeposits, action: action, details: details)
      try admin.venue.administer(.users(.note(note)))
    }
    try admin.venue.administer(.funds(.setNetwork(Network(asset: AssetID(1), name: "XLM"))))
    try record(
      UntaggedDeposit.reportAction,
      "network=XLM transaction=a1 output=0 asset=BTC amount=1 status=confirmed")
    for number in 1..<UntaggedDeposit.recordsMax {
      try record(UntaggedDeposit.dismissAction, "id=\(number)")
    }
    let full = admin.get("deposits/untagged")
    #expect(field(full, "total") == "1" && field(full, "truncated") == "false")
    try record(UntaggedDeposit.dismissAction, "id=last")
    let over = admin.get("deposits/untagged")
    #expect(over.json["total"] == .null && field(over, "truncated") == "true")
    #expect(field(admin.get("unassigned"), "items", "0", "txId") == "a1")
    let assignment = #"{"account":"alice","asset":"BTC","network":"XLM","txId":"a1","amount":"2"}"#
    #expect(field(admin.post("deposits/assign", assignment), "code") == "mismatch")
  }

  @Test(arguments: [1, 600]) func `a search sees the records that arrive between its steps`(
    count: Int
  ) throws {
    let venue = try AdminFixture().venue
    func dismiss(_ ids: Range<Int>) throws {
      for id in ids {
        try venue.administer(
          .users(
            .note(
              AuditNote(
                subject: .untaggedDeposits, action: UntaggedDeposit.dismissAction,
                details: "id=\(id)"))))
      }
    }
    try dismiss(0..<600)
    let search = UntaggedDeposit.scan().run { records, _ in
      .respond(Response(body: Array(records.map(\.id).joined().utf8)))
    }
    guard case .readState(_, _, let step, _) = search else { throw Venue.Unexpected(reply: .done) }
    let rest = step(venue.model)
    try dismiss(600..<600 + count)
    #expect(venue.finish(rest).text == (0..<600 + count).reversed().map { "\($0)" }.joined())
  }
}
