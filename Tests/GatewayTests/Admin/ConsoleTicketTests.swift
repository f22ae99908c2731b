// ConsoleTicketTests: the encrypted cookie that keeps an operator logged in across a reload.

import Testing

@testable import Admin
@testable import Gateway

@Suite struct ConsoleTicketTests {
  @Test func `a ticket for the longest admin token fits in a cookie`() {
    let secrets = SecretBox(clusterKey: [UInt8](repeating: 7, count: 32))
    let ticket = ConsoleTicket.issue(for: String(repeating: "a", count: 1024), secrets, at: 0)
    #expect((1024..<4096).contains(ticket.cookie.utf8.count))
  }
}
