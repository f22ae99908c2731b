// Loads and validates the TLS certificate and key of the client, admin and FIX ports.
//
// Invariant: every instance is usable for serving; each problem with the files is reported in one
// sentence.
// Not here: reloading (CertificateReloader), peer certificates (PeerCertificate).

import Glibc
import NIOCore
import NIOSSL

/// The files of `--tls-certificate` and `--tls-key`.
struct TLSFiles: Sendable {
  var certificate: String
  var key: String
}

/// A certificate chain with its matching key.
struct ServerCertificate: Sendable {
  let context: NIOSSLContext
  /// The validity period, in seconds since 1970.
  let begin: Int64
  let end: Int64

  /// Reads and checks both files. Blocking.
  init(_ files: TLSFiles) throws(SettingError) {
    let chain = try Self.chain(files.certificate)
    let key = try Self.key(files.key)
    var configuration = TLSConfiguration.makeServerConfiguration(
      certificateChain: chain.map { .certificate($0) }, privateKey: .privateKey(key))
    configuration.minimumTLSVersion = .tlsv12
    configuration.applicationProtocols = ["http/1.1"]
    configuration.shutdownTimeout = .seconds(1)
    do {
      context = try NIOSSLContext(configuration: configuration)
    } catch {
      throw SettingError(
        "the TLS key \(files.key) does not belong to the first certificate in \(files.certificate)")
    }
    begin = Int64(chain[0].notValidBefore)
    end = Int64(chain[0].notValidAfter)
  }

  /// Returns why clients would reject the certificate at `now` (seconds since 1970), if they would.
  func validityProblem(at now: Int64) -> String? {
    if now >= end { return "expired on \(Self.day(end))" }
    return now < begin ? "is not valid until \(Self.day(begin))" : nil
  }

  private static func day(_ seconds: Int64) -> String {
    String(LogLine.timestamp(seconds * 1_000_000).prefix(10))
  }

  private static func chain(_ path: String) throws(SettingError) -> [NIOSSLCertificate] {
    let text = try SmallFile.readText(path, what: "TLS certificate")
    let chain = (try? NIOSSLCertificate.fromPEMBytes(text.bytes)) ?? []
    guard !chain.isEmpty else {
      throw SettingError("the TLS certificate \(path) contains no certificate in PEM format")
    }
    return chain
  }

  private static func key(_ path: String) throws(SettingError) -> NIOSSLPrivateKey {
    let text = try SmallFile.readPrivateText(path, what: "TLS key")
    guard let key = try? NIOSSLPrivateKey(bytes: text.bytes, format: .pem) else {
      throw SettingError("the TLS key \(path) contains no private key in unencrypted PEM format")
    }
    return key
  }
}
