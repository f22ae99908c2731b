// Loads and validates the TLS certificate and key of the client, admin and FIX ports.
//
// Invariant: every instance can be served, although clients may reject it; each problem with the
// files is reported in one sentence.
// Not here: verifying the chain (CertificateChain), reloading (CertificateReloader), peer
// certificates (PeerCertificate).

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
  let chain: CertificateChain
  private let path: String

  /// Reads and checks both files. Blocking.
  ///
  /// - Parameter previous: the chain that clients use so far, if it works.
  init(_ files: TLSFiles, after previous: CertificateChain? = nil) throws(SettingError) {
    let found = try Self.certificates(files.certificate)
    let key = try Self.key(files.key)
    let chain = CertificateChain(
      found.map(\.parsed), after: previous, at: SystemClock.wall() / 1_000_000)
    (self.chain, path) = (chain, files.certificate)
    // Some TLS 1.2 clients require each certificate to be followed by its issuer.
    let needed = chain.path.filter { !$0.isSelfSigned || $0 == chain.path[0] }
    let ordered =
      needed.compactMap { next in found.first { $0.parsed == next } }
      + found.filter { !needed.contains($0.parsed) }
    var configuration = TLSConfiguration.makeServerConfiguration(
      certificateChain: ordered.map { .certificate($0.served) }, privateKey: .privateKey(key))
    configuration.minimumTLSVersion = .tlsv12
    configuration.applicationProtocols = ["http/1.1"]
    configuration.shutdownTimeout = .seconds(1)
    do {
      context = try NIOSSLContext(configuration: configuration)
    } catch {
      throw SettingError(
        "the TLS key \(files.key) does not belong to the first certificate in \(files.certificate)")
    }
  }

  /// Why clients reject the chain, or may do so.
  var objection: String? {
    (chain.problem ?? chain.doubt).map { "the TLS certificate \(path) \($0)" }
  }

  private static func certificates(
    _ path: String
  ) throws(SettingError) -> [(served: NIOSSLCertificate, parsed: X509Certificate)] {
    let text = try SmallFile.readText(path, what: "TLS certificate")
    let all = (try? NIOSSLCertificate.fromPEMBytes(text.bytes)) ?? []
    guard !all.isEmpty else {
      throw SettingError("the TLS certificate \(path) contains no certificate in PEM format")
    }
    return try all.map { served throws(SettingError) in
      guard let parsed = (try? served.toDERBytes()).flatMap(X509Certificate.init(der:)) else {
        throw SettingError("the TLS certificate \(path) contains a malformed certificate")
      }
      return (served, parsed)
    }
  }

  private static func key(_ path: String) throws(SettingError) -> NIOSSLPrivateKey {
    let text = try SmallFile.readPrivateText(path, what: "TLS key")
    guard let key = try? NIOSSLPrivateKey(bytes: text.bytes, format: .pem) else {
      throw SettingError("the TLS key \(path) contains no private key in unencrypted PEM format")
    }
    return key
  }
}
