// Loads and validates the TLS certificate and key of the client, admin and FIX ports.
//
// Invariant: every instance can be served, although clients may reject it; each problem with the
// files is reported in one sentence.
// Not here: verifying the chain (CertificateChain), reloading (CertificateReloader), peer
// certificates (PeerCertificate).

import NIOCore
import NIOSSL

/// The files of a certificate chain and its key.
struct TLSFiles: Sendable {
  var certificate: String
  var key: String
}

/// A certificate chain in DER, and its key in PEM.
struct TLSPair: Sendable {
  var certificates: [[UInt8]]
  var key: [UInt8]
}

/// A certificate chain with its matching key.
struct ServerCertificate: Sendable {
  let context: NIOSSLContext
  let chain: CertificateChain
  /// The pair that gives the same `chain` without a previous one.
  let pair: TLSPair
  private let path: String

  /// Reads and checks both files. Blocking.
  ///
  /// - Parameter previous: the chain that clients use so far, if it works.
  init(_ files: TLSFiles, after previous: CertificateChain? = nil) throws(SettingError) {
    let pair = TLSPair(
      certificates: try Self.certificates(in: files.certificate),
      key: try SmallFile.readPrivateText(files.key, what: "TLS key").bytes)
    try self.init(pair, from: files, after: previous)
  }

  /// Checks a pair that was read from `files`, which the errors name.
  init(_ pair: TLSPair, from files: TLSFiles, after previous: CertificateChain? = nil)
    throws(SettingError)
  {
    let found = try pair.certificates.map { der throws(SettingError) in
      guard let served = try? NIOSSLCertificate(bytes: der, format: .der),
        let parsed = X509Certificate(der: der)
      else { throw Self.malformed(files.certificate) }
      return (served: served, parsed: parsed)
    }
    guard let key = try? NIOSSLPrivateKey(bytes: pair.key, format: .pem) else {
      throw SettingError(
        "the TLS key \(files.key) contains no private key in unencrypted PEM format")
    }
    let chain = CertificateChain(
      found.map(\.parsed), after: previous, at: SystemClock.wall() / 1_000_000)
    (self.chain, path) = (chain, files.certificate)
    // The path has the root that only the previous chain showed, and lacks the expired copies that it excused.
    let isSound = chain.problem == nil && chain.doubt == nil
    self.pair = isSound ? TLSPair(certificates: chain.path.map(\.der), key: pair.key) : pair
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

  /// The chain, if clients accepted it when it was loaded.
  var workingChain: CertificateChain? { chain.problem == nil ? chain : nil }

  /// Why clients reject the chain, or may do so.
  var objection: String? {
    (chain.problem ?? chain.doubt).map { "the TLS certificate \(path) \($0)" }
  }

  /// Returns at least one certificate.
  private static func certificates(in path: String) throws(SettingError) -> [[UInt8]] {
    let text = try SmallFile.readText(path, what: "TLS certificate")
    let all = (try? NIOSSLCertificate.fromPEMBytes(text.bytes)) ?? []
    guard !all.isEmpty else {
      throw SettingError(
        "the TLS certificate \(path) is incomplete or contains no certificate in PEM format")
    }
    do { return try all.map { try $0.toDERBytes() } } catch { throw malformed(path) }
  }

  private static func malformed(_ path: String) -> SettingError {
    SettingError("the TLS certificate \(path) contains a malformed certificate")
  }
}
