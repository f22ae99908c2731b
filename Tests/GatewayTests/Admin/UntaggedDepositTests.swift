// UntaggedDepositTests: the bounded list of deposits without a valid tag.

import Market
import Schema
import Testing

@testable import Admin
@testable import Gateway

@Suite struct UntaggedDepositTests {
  @Test func `the list says when later records have displaced an undecided deposit`() throws {
    let admin = try AdminFixture()
    func record(_ action: String, _ details: String) throws {
      let note = AuditNote(subject: .untaggedDeposits, action: action, details: details)
      try admin.venue.administer(.people(.note(note)))
    }
    try record(UntaggedDeposit.reportAction, "network=XLM transaction=a1 output=0 status=confirmed")
    for number in 1..<UntaggedDeposit.recordsMax {
      try record(UntaggedDeposit.dismissAction, "id=\(number)")
    }
    let full = admin.get("deposits/untagged")
    #expect(field(full, "total") == "1" && field(full, "truncated") == "false")
    try record(UntaggedDeposit.dismissAction, "id=last")
    let over = admin.get("deposits/untagged")
    #expect(field(over, "total") == "0" && field(over, "truncated") == "true")
  }
}
