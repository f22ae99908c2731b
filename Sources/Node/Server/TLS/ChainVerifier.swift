// Calls libcrypto's certificate verifier with the rules that a TLS client applies to a server.
//
// Not here: which certificates a client is assumed to trust (CertificateChain).

import COpenSSL
import Glibc

/// A parsed X.509 certificate.
final class X509Certificate: Equatable, @unchecked Sendable {  // never changed after `init`
  fileprivate let handle: OpaquePointer

  init?(der: [UInt8]) {
    let parsed = der.withUnsafeBufferPointer { bytes in
      var start = bytes.baseAddress
      return d2i_X509(nil, &start, bytes.count)
    }
    guard let parsed else { return nil }
    handle = parsed
  }

  fileprivate init(sharing handle: OpaquePointer) {
    X509_up_ref(handle)
    self.handle = handle
  }

  deinit { X509_free(handle) }

  static func == (a: X509Certificate, b: X509Certificate) -> Bool {
    X509_cmp(a.handle, b.handle) == 0
  }

  var der: [UInt8] {
    [UInt8](unsafeUninitializedCapacity: Int(max(0, i2d_X509(handle, nil)))) { buffer, count in
      var end = buffer.baseAddress
      count = buffer.isEmpty ? 0 : Int(max(0, i2d_X509(handle, &end)))
    }
  }

  var subject: String { Self.text(X509_get_subject_name(handle)) }
  var issuer: String { Self.text(X509_get_issuer_name(handle)) }
  /// The validity period, in seconds since 1970.
  var begin: Int64 { Self.seconds(X509_get0_notBefore(handle)) }
  var end: Int64 { Self.seconds(X509_get0_notAfter(handle)) }
  var isSelfSigned: Bool { X509_self_signed(handle, 0) == 1 }
  /// Whether it is in Certificate Transparency logs. Such a CA never signs a server's certificate with its root.
  var isPublic: Bool { X509_get_ext_by_NID(handle, NID_ct_precert_scts, -1) >= 0 }
  var hasBasicConstraints: Bool { X509_get_ext_by_NID(handle, NID_basic_constraints, -1) >= 0 }

  func isSigned(by other: X509Certificate) -> Bool {
    defer { ERR_clear_error() }
    return issuer == other.subject && X509_verify(handle, X509_get0_pubkey(other.handle)) == 1
  }

  /// Formats the date of a time in seconds since 1970.
  static func day(_ seconds: Int64) -> Substring {
    LogLine.timestamp(max(0, seconds) * 1_000_000).prefix(10)
  }

  private static func text(_ name: OpaquePointer?) -> String {
    guard let line = X509_NAME_oneline(name, nil, 0) else { return "" }
    defer { CRYPTO_free(line, nil, 0) }
    return String(cString: line)
  }

  private static func seconds(_ time: UnsafePointer<ASN1_TIME>?) -> Int64 {
    var parts = tm()
    return ASN1_TIME_to_tm(time, &parts) == 1 ? Int64(timegm(&parts)) : 0
  }
}

/// The result of verifying a server's certificate.
struct ChainVerifier {
  /// Debian's default, which rejects SHA-1 signatures and RSA keys below 2,048 bits.
  private static let securityLevel: Int32 = 2

  /// The server's certificate and its issuers, as far as they were found.
  private(set) var path: [X509Certificate] = []
  /// The first reason to reject the chain, and the certificate that it concerns.
  private(set) var failure: (code: Int32, certificate: X509Certificate)?

  /// Verifies the first of `presented` at `now`, in seconds since 1970. A root need not be self-signed.
  init(
    _ presented: [X509Certificate], roots: [X509Certificate], usesSystemRoots: Bool, at now: Int64
  ) {
    let (store, context, others) = (X509_STORE_new(), X509_STORE_CTX_new(), OPENSSL_sk_new_null())
    defer {
      X509_STORE_CTX_free(context)
      OPENSSL_sk_free(others)
      X509_STORE_free(store)
      ERR_clear_error()
      withExtendedLifetime(presented) {}
    }
    for root in roots { X509_STORE_add_cert(store, root.handle) }
    if usesSystemRoots { X509_STORE_set_default_paths(store) }
    for other in presented.dropFirst() { OPENSSL_sk_push(others, UnsafeRawPointer(other.handle)) }
    let isReady =
      X509_STORE_CTX_init(context, store, presented[0].handle, others) == 1
      && X509_STORE_CTX_set_default(context, "ssl_server") == 1
    precondition(isReady, "libcrypto failed to set up its verifier")
    let rules = X509_STORE_CTX_get0_param(context)
    X509_VERIFY_PARAM_set_time(rules, time_t(now))
    X509_VERIFY_PARAM_set_auth_level(rules, Self.securityLevel)
    if !usesSystemRoots { X509_VERIFY_PARAM_set_flags(rules, UInt(X509_V_FLAG_PARTIAL_CHAIN)) }
    if X509_verify_cert(context) != 1 {
      let culprit = X509_STORE_CTX_get_current_cert(context).map(X509Certificate.init(sharing:))
      failure = (X509_STORE_CTX_get_error(context), culprit ?? presented[0])
    }
    let found = X509_STORE_CTX_get0_chain(context)
    path = (0..<max(0, OPENSSL_sk_num(found))).compactMap {
      OpaquePointer(OPENSSL_sk_value(found, $0)).map(X509Certificate.init(sharing:))
    }
    if path.isEmpty { path = [presented[0]] }
  }

  /// Describes the failure, as the rest of a sentence about its certificate.
  var reason: String? {
    let day = X509Certificate.day
    guard let (code, certificate) = failure else { return nil }
    switch code {
    case X509_V_ERR_CERT_HAS_EXPIRED: return "expired on \(day(certificate.end))"
    case X509_V_ERR_CERT_NOT_YET_VALID: return "is not valid until \(day(certificate.begin))"
    default:
      return "fails verification (\(String(cString: X509_verify_cert_error_string(Int(code)))))"
    }
  }
}
