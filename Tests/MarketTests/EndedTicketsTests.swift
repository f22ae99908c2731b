// EndedTicketsTests: the bounded list of console tickets that were ended by logging out.

import Schema
import Testing

@testable import Market

@Suite struct EndedTicketsTests {
  @Test func `a ticket stays ended after its record is dropped from a full list`() {
    var ended = EndedTickets()
    func end(_ number: Int) {
      let note = AuditNote(subject: .endedTickets, action: "session.ticket", details: "t\(number)")
      ended.note(
        AuditRecord(
          number: UInt64(number), stamp: Int64(number), actor: .edge, user: .nobody, note: note,
          hash: []))
    }
    end(1)
    #expect(ended.contains("t1", issuedAt: 0) && !ended.contains("other", issuedAt: 0))
    for number in 2...EndedTickets.countMax + 1 { end(number) }
    #expect(ended.contains("t1", issuedAt: 0) && !ended.contains("other", issuedAt: 3))
  }
}
