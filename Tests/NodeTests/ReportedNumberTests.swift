// ReportedNumberTests: extreme numbers from peers, file systems and exported audit logs.

import Admin
import Glibc
import Raft
import Replica
import Schema
import Testing
import Wire

@testable import exnode

@Suite struct ReportedNumberTests {
  @Test func `extreme status reports do not overflow`() {
    let statistics = ClusterStatistics()
    var report = NodeStatusReport()
    (report.connections, report.restorableTime) = (.max, .min)
    for node in [NodeID(2), NodeID(3)] { statistics.record(report, from: node) }
    statistics.addSample(commands: 0)
    #expect(statistics.present.figures.count == 1)
    #expect(statistics.present.statusReport[NodeID(2)]?.statusReport.restorableTime == 0)
  }

  @Test func `a certificate's inode number may use all 64 bits`() {
    var status = stat()
    let before = CertificateReloader.FileState.numbers(of: status)
    status.st_ino = 1 << 63
    #expect(CertificateReloader.FileState.numbers(of: status) != before)
  }

  @Test func `no audit record follows the largest number`() throws {
    let previous = [UInt8](repeating: 1, count: AuditRecord.hashBytes)
    let note = AuditNote(subject: .nobody, action: "backup.verify", details: "")
    var record = AuditRecord(
      number: .max, stamp: 0, actor: .admin, user: .nobody, note: note, hash: [])
    record.hash = SHA256.of(previous + AuditCodec.body(record))
    let line = Array(AuditLine.text(record, previous: previous).dropLast())
    var check = AuditCheck()
    try check.take(line)
    #expect(throws: AuditCheck.Fault.self) { try check.take(line) }
  }
}
