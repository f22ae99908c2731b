// PaymentStop: the emergency stop of a connector, which outlasts its process.

import Disk

/// A file beside the journal. While it exists, the connector pays nothing except the cold address.
struct PaymentStop {
  private let journal: String
  private var path: String { journal + ".stopped" }
  private let disk = LinuxDisk()

  init(_ settings: CommonSettings) { journal = settings.journal }

  var isSet: Bool { get throws { try access { try disk.exists(path) } } }

  func set(destination: String) throws {
    try access {
      try disk.adoptOwner(of: journal)
      if let folder = DiskPath.parent(of: path) { try disk.makeDirectory(folder) }
      try disk.replace(path, with: Array((destination + "\n").utf8))
    }
  }

  /// The result of a finished evacuation, or `nil` while it lasts.
  var outcome: String? { get throws { try line(1) } }

  /// Returns whether the stop names a cold address. Throws if it is another, because a running connector may have read
  /// an older configuration.
  func isEvacuating(to address: String?) throws -> Bool {
    guard let destination = try line(0) else { return false }
    if destination == address { return true }
    let problem =
      "the running connector's cold-address is not \(destination); stop it, and run 'excustody evacuate' again"
    try finish(with: problem)
    throw CustodyError(problem)
  }

  /// Passes the first result to the waiting command. This never creates the file, which `clear` may just have removed.
  func finish(with result: String) throws {
    guard try outcome == nil, let file = try? disk.open(path, writable: true) else { return }
    try? file.write(Array((result + "\n").utf8), at: file.size())
  }

  private func line(_ index: Int) throws -> String? {
    guard try isSet else { return nil }
    return try InputFile.text(path, what: "the stop file").lines.dropFirst(index).first.flatMap {
      $0.isEmpty ? nil : $0
    }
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
