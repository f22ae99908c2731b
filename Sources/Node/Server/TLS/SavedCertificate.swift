// Keeps the last TLS chain and key that clients accepted, so that a restart does not adopt a rejected renewal.
//
//   DIR/tls   version u16, then one blob32 per secret: a SecretBox with blob32s of the key and each certificate
//
// Invariant: the key is encrypted with each of the node's secrets, so it opens on either side of a rotation.
// Not here: choosing between this pair and the files (CertificateChoice).

import Disk
import Gateway
import Glibc
import Wire

/// The file `tls` in the data directory, or `admin-tls` for the admin port's own pair.
struct SavedCertificate: Sendable {
  private static let version: UInt16 = 1

  private let path: String
  private let boxes: [SecretBox]

  init(_ settings: NodeSettings, isAdmin: Bool = false) {
    path = DiskPath.join(settings.dataDirectory, isAdmin ? "admin-tls" : "tls")
    boxes = (settings.encryptionSecrets + settings.nextSecrets).map { SecretBox(clusterKey: $0) }
  }

  /// Returns `nil` if the file is missing or damaged, or if no secret opens it.
  func read() -> TLSPair? {
    guard let bytes = try? SmallFile.read(path, what: "saved TLS certificate") else { return nil }
    var file = ByteReader(bytes)
    guard (try? file.u16()) == Self.version else { return nil }
    for sealed in Self.blobs(file) {
      guard let plain = boxes.compactMap({ $0.open(sealed) }).first else { continue }
      let parts = Self.blobs(ByteReader(plain))
      return parts.count < 2 ? nil : TLSPair(certificates: Array(parts[1...]), key: parts[0])
    }
    return nil
  }

  private static func blobs(_ rest: ByteReader) -> [[UInt8]] {
    var (rest, found) = (rest, [[UInt8]]())
    while let blob = try? rest.blob32(limit: SmallFile.bytesMax) { found.append(blob) }
    return found
  }

  /// Replaces the file. Blocks on the disk.
  func write(_ pair: TLSPair) throws(StorageError) {
    var (plain, file) = (ByteWriter(), ByteWriter())
    for part in [pair.key] + pair.certificates { plain.blob32(part) }
    file.u16(Self.version)
    for box in boxes { file.blob32(box.seal(plain.bytes)) }
    try LinuxDisk().replace(path, with: file.bytes)
  }

  /// Deletes the file, so that a retired key is not served again.
  func remove() throws(StorageError) {
    if access(path, F_OK) == 0 { try LinuxDisk().removeDurably(path) }
  }
}
