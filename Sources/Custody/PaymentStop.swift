// PaymentStop: the emergency stop of a connector, which outlasts its process.

import Disk

/// A file beside the journal. While it exists, the connector pays nothing except the cold address.
struct PaymentStop {
  private let path: String
  private let disk = LinuxDisk()

  init(_ settings: CommonSettings) { path = settings.journal + ".stopped" }

  var isSet: Bool { get throws { try access { try disk.exists(path) } } }

  func set() throws {
    try access {
      if let folder = DiskPath.parent(of: path) { try disk.makeDirectory(folder) }
      try disk.replace(path, with: [])
    }
  }

  /// The result of a finished evacuation, or `nil` while it lasts. `set` removes it.
  var outcome: String? {
    get throws {
      try isSet ? InputFile.text(path, what: "the stop file").lines.first { !$0.isEmpty } : nil
    }
  }

  /// Passes the result to the waiting command. This never creates the file, which `clear` may just have removed.
  func finish(with outcome: String) {
    try? disk.open(path, writable: true).write(Array((outcome + "\n").utf8), at: 0)
  }

  func clear() throws {
    try access {
      try disk.remove(path)
      try disk.syncDirectory(DiskPath.parent(of: path) ?? ".")
    }
  }

  private func access<Value>(_ body: () throws -> Value) throws -> Value {
    do {
      return try body()
    } catch {
      throw CustodyError("\(error)", .journal)
    }
  }
}
