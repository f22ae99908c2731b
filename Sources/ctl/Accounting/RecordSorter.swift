// RecordSorter: sorts more records than fit in memory (an external merge sort).
//
// Invariant: its temporary file has no name, so nothing is left behind after a crash.

import Disk
import Glibc
import Storage
import Support
import Wire

/// Sorts byte strings in lexicographic order.
struct RecordSorter {
  /// The unread part of one sorted run in the temporary file.
  private final class Run {
    private var range: Range<Int>
    private var reader = ByteReader([])
    private(set) var record: [UInt8] = []

    init(_ range: Range<Int>) { self.range = range }

    /// Reads the next record. Returns `false` at the end of the run.
    func advance(_ file: any DiskFile) throws -> Bool {
      if reader.left == 0 {
        guard !range.isEmpty else { return false }
        reader = ByteReader(try file.read(at: range.lowerBound, count: 4))
        let count = Int(try reader.u32())
        reader = ByteReader(try file.read(at: range.lowerBound + 4, count: count))
        range = range.dropFirst(4 + count)
      }
      record = try reader.blob32(limit: .max)
      return true
    }
  }

  /// Runs are stored in blocks of about this size, and merging holds one block of each in memory.
  private static let blockBytes = 64 << 10
  /// The memory overhead of an array.
  private static let recordOverhead = 56

  private let file: any DiskFile
  private let bytesMax: Int
  private var records: [[UInt8]] = []
  private var bytes = 0
  private var runs: [Range<Int>] = []

  /// - Parameter bytesMax: the memory for records that are not yet in the temporary file.
  init(scratch: String, bytesMax: Int = 64 << 20) throws {
    let path = DiskPath.join(scratch, "castle-\(Hex.encode(Random.u64()))")
    file = try LinuxDisk().create(path)
    unlink(path)
    self.bytesMax = bytesMax
  }

  mutating func add(_ record: [UInt8]) throws {
    records.append(record)
    bytes += record.count + Self.recordOverhead
    if bytes >= bytesMax { try spill() }
  }

  /// Passes all records to `body` in order.
  mutating func finish(_ body: ([UInt8]) throws -> Void) throws {
    try spill()
    // The run with the smallest record is last.
    var queue = try runs.map(Run.init).filter { try $0.advance(file) }
    queue.sort { Self.precedes($1.record, $0.record) }
    while let run = queue.popLast() {
      try body(run.record)
      guard try run.advance(file) else { continue }
      queue.insert(run, at: queue.partitionPoint { Self.precedes(run.record, $0.record) })
    }
  }

  private mutating func spill() throws {
    records.sort(by: Self.precedes)
    let start = runs.last?.upperBound ?? 0
    var (end, block) = (start, ByteWriter())
    for (number, record) in records.enumerated() {
      if block.count == 0 { block.u32(0) }
      block.blob32(record)
      guard block.count >= Self.blockBytes || number == records.count - 1 else { continue }
      block.patch32(at: 0, UInt32(block.count - 4))
      try file.write(block.bytes, at: end)
      end += block.count
      block.removeAll()
    }
    runs.append(start..<end)
    records.removeAll(keepingCapacity: true)
    bytes = 0
  }

  private static func precedes(_ a: [UInt8], _ b: [UInt8]) -> Bool {
    let order = memcmp(a, b, min(a.count, b.count))
    return order == 0 ? a.count < b.count : order < 0
  }
}
