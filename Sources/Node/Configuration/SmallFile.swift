// Reads configuration and secret files, enforcing a size limit and, for secrets, file permissions.
//
// Not here: text decoding (Disk's PlainText+File), the data directory (Storage).

import Disk
import NIOSSL
import Support
import Wire

/// Reads small files into memory.
enum SmallFile {
  static let bytesMax = 1 << 20

  /// Reads a file of at most 1 MiB.
  static func read(_ path: String, what: String) throws(SettingError) -> [UInt8] {
    try contents(path, what: what).bytes
  }

  /// Reads and decodes a text file of at most 1 MiB.
  static func readText(_ path: String, what: String) throws(SettingError) -> PlainText {
    try decoded(try read(path, what: what), path, what)
  }

  /// Reads a token of 16 to 1024 bytes: the only line of a private file, trimmed.
  static func readToken(_ path: String, what: String) throws(SettingError) -> [UInt8] {
    let text = try readPrivateText(path, what: what)
    if let flaw = text.secretFlaw {
      throw SettingError(
        "the \(what) \(path) \(flaw); it must contain only the token, as from 'openssl rand -hex 32'"
      )
    }
    return try checked([Array(text.firstNonBlankLine.utf8)], path, what)[0]
  }

  /// Reads a cluster secret of 16 to 1024 bytes, which may be binary.
  static func readSecret(_ path: String, what: String) throws(SettingError) -> SecretForms {
    var secret = SecretForms(file: try readPrivate(path, what: what))
    secret.all = try checked(secret.all, path, what)
    secret.flaw = secret.flaw.map {
      "the \(what) \(path) \($0), and only its first line is the secret"
    }
    return secret
  }

  /// Returns the secrets of valid length, or throws if there are none.
  private static func checked(
    _ secrets: [[UInt8]], _ path: String, _ what: String
  ) throws(SettingError) -> [[UInt8]] {
    let good = secrets.filter { (16...1024).contains($0.count) }
    guard good.isEmpty else { return good }
    throw SettingError(
      "the \(what) \(path) must contain 16 to 1024 bytes, but contains \(secrets[0].count)")
  }

  /// Reads a text file that only its owner and group can read.
  static func readPrivateText(_ path: String, what: String) throws(SettingError) -> PlainText {
    try decoded(try readPrivate(path, what: what), path, what)
  }

  /// Decodes the contents of a text file.
  static func decoded(
    _ bytes: [UInt8], _ path: String, _ what: String
  ) throws(SettingError) -> PlainText {
    do { return try PlainText(file: bytes) } catch {
      throw SettingError("the \(what) \(path) \(error)")
    }
  }

  private static func readPrivate(_ path: String, what: String) throws(SettingError) -> [UInt8] {
    let file = try contents(path, what: what)
    // Kubernetes and systemd give the service its secrets through the group's permissions.
    guard file.mode & 0o007 == 0 else {
      let mode = String(file.mode, radix: 8)
      throw SettingError(
        "the \(what) \(path) has mode 0\(mode): all users can access it, use 0600 or 0440")
    }
    return file.bytes
  }

  private static func contents(_ path: String, what: String) throws(SettingError) -> FileContents {
    do throws(FileContents.Failure) {
      return try FileContents(path, bytesMax: bytesMax)
    } catch {
      switch error {
      case .tooLarge: throw SettingError("the \(what) \(path) is larger than 1 MiB")
      case .unreadable(let reason):
        throw SettingError("cannot read the \(what) \(path): \(reason)")
      }
    }
  }
}

extension SettingValue {
  /// Reads the PEM file of trusted certificates that this setting names. `feature` names the file in errors.
  func caFile(of feature: String) throws(SettingError) -> (path: String, pem: [UInt8]) {
    try reading { path throws(SettingError) in
      let pem = try SmallFile.readText(path, what: "\(feature) CA file").bytes
      guard let certificates = try? NIOSSLCertificate.fromPEMBytes(pem), !certificates.isEmpty
      else {
        throw SettingError("the \(feature) CA file \(path) contains no PEM certificate")
      }
      return (path, pem)
    }
  }
}
