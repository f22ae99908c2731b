// FolderDestination: stores backups in a folder on a local or mounted file system.
//
// Invariants: a file gets its final name only after its contents are durable; only its owner can
// read it (mode 0600).
// Not here: file names (BackupDestination).

import Disk
import Glibc
import Storage
import Support
import Wire

/// A backup folder. It is created when the first file is written.
struct FolderDestination: BackupDestination {
  /// The suffix of a file that is still being written.
  private static let unfinished = ".part"
  /// A partial file that is unmodified for this many seconds belongs to an interrupted run.
  private static let abandonedSeconds = 24 * 3600

  let address: String
  private let disk = LinuxDisk()

  init(address: String) { self.address = address }

  func requireWritable() throws(CtlFailure) { try Self.requireWritable(address) }

  static func requireWritable(_ folder: String) throws(CtlFailure) {
    var nearest = folder
    // Missing folders will be created, so check the nearest existing ancestor.
    while access(nearest, F_OK) != 0, errno == ENOENT, nearest != "." {
      nearest = DiskPath.parent(of: nearest) ?? "."
    }
    guard access(nearest + "/", W_OK | X_OK) == 0 else {
      throw CtlFailure(
        "\(folder): cannot write to this folder: \(String(cString: strerror(errno)))")
    }
  }

  func list(_ prefix: String) throws(CtlFailure) -> [BackupFile] {
    try storage { () throws(StorageError) in
      var found: [BackupFile] = []
      let folder = prefix.split(separator: "/", omittingEmptySubsequences: false).dropLast()
      try collect(folder.joined(separator: "/"), prefix, &found)
      return found.sorted { $0.name < $1.name }
    }
  }

  private func collect(
    _ folder: String, _ prefix: String, _ found: inout [BackupFile]
  ) throws(StorageError) {
    guard try disk.exists(path(folder)) else { return }
    for entry in try disk.list(path(folder)) where entry != DiskPath.lostAndFound {
      let name = folder.isEmpty ? entry : "\(folder)/\(entry)"
      guard name.hasPrefix(prefix) || prefix.hasPrefix(name + "/") else { continue }
      var status = stat()
      guard stat(path(name), &status) == 0 else {
        // Another run may have removed the file since the listing. Skipping any other would shorten a restore.
        if errno == ENOENT { continue }
        let code = errno
        throw StorageError(path(name), "cannot look up", code: code)
      }
      if status.st_mode & S_IFMT == S_IFDIR {
        try collect(name, prefix, &found)
      } else if !entry.hasSuffix(Self.unfinished) {
        found.append(BackupFile(name: name, bytes: Int(status.st_size)))
      }
    }
  }

  func read(_ name: String, at offset: Int, count: Int) throws(CtlFailure) -> [UInt8]? {
    try storage { () throws(StorageError) in
      guard try disk.exists(path(name)) else { return nil }
      let file = try disk.open(path(name), writable: false)
      return try file.read(at: offset, count: max(0, min(count, file.size() - offset)))
    }
  }

  func write(
    _ name: String, _ next: () throws(CtlFailure) -> [UInt8]
  ) throws(CtlFailure) -> Bool {
    let target = path(name)
    let folder = DiskPath.parent(of: target) ?? "."
    let exists = try storage { () throws(StorageError) in
      try disk.adoptOwner(of: target)
      try disk.makeDirectory(folder)
      return try disk.exists(target)
    }
    if exists { return false }
    let part = "\(target).\(String(Random.u64(), radix: 16))\(Self.unfinished)"
    let file = try storage { () throws(StorageError) in try disk.create(part) }
    defer { unlink(part) }
    var offset = 0
    while true {
      let chunk = try next()
      if chunk.isEmpty { break }
      try storage { () throws(StorageError) in
        try file.write(chunk, at: offset)
        file.beginWriteOut(at: offset, count: chunk.count)
      }
      offset += chunk.count
    }
    return try storage { () throws(StorageError) in
      try file.sync()
      guard try disk.name(part, target) else { return false }
      try disk.syncDirectory(folder)
      return true
    }
  }

  func remove(_ name: String) throws(CtlFailure) {
    guard unlink(path(name)) == 0 || errno == ENOENT else {
      throw CtlFailure("\(path(name)): cannot remove: \(String(cString: strerror(errno)))")
    }
    var folder = name
    while let slash = folder.lastIndex(of: "/") {
      folder = String(folder[..<slash])
      removeAbandoned(folder)
      // `rmdir` fails if the folder is not empty.
      guard rmdir(path(folder)) == 0 else { return }
    }
  }

  private func removeAbandoned(_ folder: String) {
    for entry in (try? disk.list(path(folder))) ?? [] where entry.hasSuffix(Self.unfinished) {
      var status = stat()
      let file = path("\(folder)/\(entry)")
      if stat(file, &status) == 0, status.st_mtim.tv_sec < time(nil) - Self.abandonedSeconds {
        unlink(file)
      }
    }
  }

  private func path(_ name: String) -> String {
    name.isEmpty ? address : DiskPath.join(address, name)
  }
}

extension BackupDestination {
  /// Runs `body` and converts a storage error to a command failure.
  func storage<T>(_ body: () throws(StorageError) -> T) throws(CtlFailure) -> T {
    do throws(StorageError) {
      return try body()
    } catch {
      let code = error.isCorruption ? CtlFailure.corruptCode : nil
      var failure = CtlFailure(error.description, errorCode: code, isTransient: error.isFull)
      failure.isSystemFailure = error.isSystemFailure
      throw failure
    }
  }
}

extension LinuxDisk {
  /// Gives a finished file its final name. Returns `false` if that name already exists.
  func name(_ part: String, _ target: String) throws(StorageError) -> Bool {
    if Glibc.link(part, target) == 0 {
      unlink(part)
      return true
    }
    let code = errno
    if code == EEXIST { return false }
    // Some file systems (FAT, SMB) have no hard links. On those, the later of two concurrent
    // writers wins.
    guard [EPERM, ENOTSUP, ENOSYS, EMLINK].contains(code) else {
      throw StorageError(target, "cannot create", code: code)
    }
    guard try !exists(target) else { return false }
    try rename(part, to: target)
    return true
  }
}
