// TarDestination: stores one snapshot in a tar file (ustar format).
//
// Invariants: the file gets its final name once it contains the manifest, and is never modified
// afterwards.
// Not here: storing several snapshots (FolderDestination).

import Disk
import Glibc
import Storage
import Support
import Wire

/// A tar file, such as `venue.tar`.
final class TarDestination: BackupDestination {
  /// The alignment of headers and file contents.
  private static let block = 512
  /// The limit of the 11-digit octal size field. A larger size is stored in binary, as GNU tar does.
  private static let octalLimit = 1 << 33

  private struct Member {
    var name: String
    var start: Int
    var bytes: Int
  }

  let address: String
  private let disk = LinuxDisk()
  private var members: [Member]?
  /// The temporary file being written, and its length.
  private var partial: (file: any DiskFile, path: String, bytes: Int)?

  init(address: String) { self.address = address }

  deinit { discard() }

  private func discard() {
    if let partial = partial.take() { unlink(partial.path) }
  }

  /// Returns whether the address is an existing regular file, or a new name that ends in `.tar`.
  static func matches(_ address: String) -> Bool {
    var status = stat()
    if stat(address, &status) == 0 { return status.st_mode & S_IFMT == S_IFREG }
    return address.lowercased().hasSuffix(".tar")
  }

  func requireWritable() throws(CtlFailure) {
    let exists = try storage { () throws(StorageError) in try disk.exists(address) }
    guard !exists else { throw CtlFailure("\(address) already exists; choose another name") }
    try FolderDestination.requireWritable(DiskPath.parent(of: address) ?? ".")
  }

  // MARK: Reading

  func list(_ prefix: String) throws(CtlFailure) -> [BackupFile] {
    try read().filter { $0.name.hasPrefix(prefix) }.map {
      BackupFile(name: $0.name, bytes: $0.bytes)
    }
    .sorted { $0.name < $1.name }
  }

  func read(_ name: String, at offset: Int, count: Int) throws(CtlFailure) -> [UInt8]? {
    guard let member = try read().first(where: { $0.name == name }) else { return nil }
    let count = max(0, min(count, member.bytes - offset))
    return try storage { () throws(StorageError) in
      try disk.open(address, writable: false).read(at: member.start + offset, count: count)
    }
  }

  private func read() throws(CtlFailure) -> [Member] {
    if let members { return members }
    let found = try storage { () throws(StorageError) -> [Member] in
      let file = try disk.open(address, writable: false)
      var (members, offset) = ([Member](), 0)
      while case let header = try file.read(at: offset, count: Self.block),
        header.count == Self.block, header[0] != 0
      {
        guard let size = Self.size(header[124..<136]),
          Self.number(header[148..<156]) == Self.sum(header)
        else {
          throw StorageError(address, "is not a snapshot archive, or is corrupt at byte \(offset)")
        }
        let folder = Self.text(header[345..<500])
        let name = (folder.isEmpty ? "" : folder + "/") + Self.text(header[0..<100])
        if header[156] == UInt8(ascii: "0") || header[156] == 0 {
          let plain = name.hasPrefix("./") ? String(name.dropFirst(2)) : name
          members.append(Member(name: plain, start: offset + Self.block, bytes: size))
        }
        offset += Self.block + Self.padded(size)
      }
      return members
    }
    members = found
    return found
  }

  private static func text(_ bytes: ArraySlice<UInt8>) -> String {
    String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
  }

  private static func number(_ bytes: ArraySlice<UInt8>) -> Int? {
    let digits = text(bytes).filter { $0 != " " }
    return Int(digits, radix: 8).flatMap { (0...octalLimit).contains($0) ? $0 : nil }
  }

  private static func size(_ bytes: ArraySlice<UInt8>) -> Int? {
    guard bytes.starts(with: [0x80, 0, 0, 0, 0, 0]) else { return number(bytes) }
    return bytes.suffix(6).reduce(0) { $0 << 8 | Int($1) }
  }

  private static func padded(_ bytes: Int) -> Int { (bytes + block - 1) / block * block }

  /// Returns the header checksum, for which the checksum field itself counts as spaces.
  private static func sum(_ header: [UInt8]) -> Int {
    header.enumerated().reduce(0) { $0 + ((148..<156).contains($1.offset) ? 32 : Int($1.element)) }
  }

  // MARK: Writing

  func write(
    _ name: String, _ next: () throws(CtlFailure) -> [UInt8]
  ) throws(CtlFailure) -> Bool {
    let file = try begin()
    let start = (partial?.bytes ?? 0) + Self.block
    var end = start
    while true {
      let chunk: [UInt8]
      do { chunk = try next() } catch {
        // A snapshot from another node must begin a new archive.
        discard()
        throw error
      }
      if chunk.isEmpty { break }
      try storage { () throws(StorageError) in try file.write(chunk, at: end) }
      end += chunk.count
    }
    guard let header = Self.header(name, bytes: end - start) else {
      throw CtlFailure(
        "\(address): \(name) exceeds the name limit of a tar archive; save to a folder")
    }
    try storage { () throws(StorageError) in try file.write(header, at: start - Self.block) }
    partial?.bytes = start + Self.padded(end - start)
    if name.hasSuffix(BackupSnapshot.manifestName) { try finish() }
    return true
  }

  private func begin() throws(CtlFailure) -> any DiskFile {
    if let partial { return partial.file }
    return try storage { () throws(StorageError) in
      guard try !disk.exists(address) else {
        throw StorageError(address, "already exists; choose another name")
      }
      let path = "\(address).\(Hex.encode(Random.u64())).part"
      try disk.adoptOwner(of: address)
      let file = try disk.create(path)
      partial = (file, path, 0)
      return file
    }
  }

  private func finish() throws(CtlFailure) {
    guard let partial else { return }
    try storage { () throws(StorageError) in
      // Two empty blocks end an archive.
      try partial.file.write([UInt8](repeating: 0, count: 2 * Self.block), at: partial.bytes)
      try partial.file.sync()
      guard try disk.name(partial.path, address) else {
        throw StorageError(address, "already exists; choose another name")
      }
      try disk.syncDirectory(DiskPath.parent(of: address) ?? ".")
    }
  }

  func remove(_ name: String) throws(CtlFailure) {}

  /// Builds an archive of small files in memory.
  static func archive(_ files: [(name: String, contents: [UInt8])]) -> [UInt8] {
    files.reduce(into: []) { archive, file in
      guard let header = header(file.name, bytes: file.contents.count) else { return }
      archive += header + file.contents
      archive += [UInt8](repeating: 0, count: padded(file.contents.count) - file.contents.count)
    } + [UInt8](repeating: 0, count: 2 * block)
  }

  /// Returns `nil` if the name exceeds the limits of the format.
  static func header(_ name: String, bytes: Int) -> [UInt8]? {
    let slash = name.lastIndex(of: "/")
    let folder = slash.map { Array(name[..<$0].utf8) } ?? []
    let last = Array((slash.map { name[name.index(after: $0)...] } ?? name[...]).utf8)
    guard folder.count <= 155, last.count <= 100 else { return nil }
    var header = [UInt8](repeating: 0, count: block)
    func put(_ text: some Sequence<UInt8>, at offset: Int) {
      for (index, byte) in text.enumerated() { header[offset + index] = byte }
    }
    func octal(_ number: Int, digits: Int) -> [UInt8] {
      let text = String(number, radix: 8)
      return Array((String(repeating: "0", count: digits - text.count) + text).utf8)
    }
    put(last, at: 0)
    put("0000600".utf8, at: 100)
    for owner in [108, 116] { put("0000000".utf8, at: owner) }
    let binary = [0x80, 0, 0, 0] + Packer.bytes(8) { $0.u64(UInt64(bytes)) }
    put(bytes < octalLimit ? octal(bytes, digits: 11) : binary, at: 124)
    put(octal(time(nil), digits: 11), at: 136)
    put("0".utf8, at: 156)
    put("ustar\u{0}00".utf8, at: 257)
    put(folder, at: 345)
    put(octal(sum(header), digits: 6) + [0, 32], at: 148)
    return header
  }
}
