// The self-signed certificate for TLS 1.3 between nodes, generated at each start.
//
// It needs no CA or renewal, and its names and dates are not checked. The handshake authenticates
// its fingerprint with the cluster secret, which defeats a man in the middle.
// Not here: the handshake (PeerHandshake), the client port's certificate (ServerCertificate).

import COpenSSL
import NIOSSL
import Wire

/// The server and client TLS contexts for peer connections.
struct PeerCertificate: Sendable {
  /// The TLS context for connections that this node accepts.
  let accepting: NIOSSLContext
  /// The TLS context for connections that this node dials.
  let dialling: NIOSSLContext
  /// SHA-256 of this node's certificate.
  let fingerprint: [UInt8]

  /// Generates a key and certificate, in under a millisecond.
  init() throws {
    let pair = Self.pair()
    let certificate = try NIOSSLCertificate(bytes: pair.certificate, format: .der)
    var server = TLSConfiguration.makeServerConfiguration(
      certificateChain: [.certificate(certificate)],
      privateKey: .privateKey(try NIOSSLPrivateKey(bytes: pair.key, format: .der)))
    var client = TLSConfiguration.makeClientConfiguration()
    client.certificateVerification = .none
    (server.minimumTLSVersion, client.minimumTLSVersion) = (.tlsv13, .tlsv13)
    (server.shutdownTimeout, client.shutdownTimeout) = (.seconds(1), .seconds(1))
    accepting = try NIOSSLContext(configuration: server)
    dialling = try NIOSSLContext(configuration: client)
    fingerprint = try Self.fingerprint(of: certificate)
  }

  /// SHA-256 of a certificate.
  static func fingerprint(of certificate: NIOSSLCertificate) throws -> [UInt8] {
    SHA256.of(try certificate.toDERBytes())
  }

  /// Generates a P-256 key and a self-signed certificate, both in DER.
  private static func pair() -> (certificate: [UInt8], key: [UInt8]) {
    let context = EVP_PKEY_CTX_new_from_name(nil, "EC", nil)
    defer { EVP_PKEY_CTX_free(context) }
    var key: OpaquePointer?
    let isMade =
      EVP_PKEY_keygen_init(context) == 1 && EVP_PKEY_CTX_set_group_name(context, "prime256v1") == 1
      && EVP_PKEY_generate(context, &key) == 1
    precondition(isMade, "libcrypto failed to generate a key")
    defer { EVP_PKEY_free(key) }
    let certificate = X509_new()
    defer { X509_free(certificate) }
    let name = X509_get_subject_name(certificate)
    X509_set_version(certificate, 2)
    ASN1_INTEGER_set(X509_get_serialNumber(certificate), 1)
    X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC, "castle", -1, -1, 0)
    X509_set_issuer_name(certificate, name)
    ASN1_TIME_set_string(X509_getm_notBefore(certificate), "20200101000000Z")
    ASN1_TIME_set_string(X509_getm_notAfter(certificate), "99991231235959Z")
    X509_set_pubkey(certificate, key)
    precondition(
      X509_sign(certificate, key, EVP_sha256()) > 0, "libcrypto failed to sign the certificate")
    return (der { i2d_X509(certificate, $0) }, der { i2d_PrivateKey(key, $0) })
  }

  private static func der(
    _ encode: (UnsafeMutablePointer<UnsafeMutablePointer<UInt8>?>?) -> Int32
  ) -> [UInt8] {
    [UInt8](unsafeUninitializedCapacity: Int(encode(nil))) { buffer, initialized in
      var end = buffer.baseAddress
      initialized = Int(encode(&end))
    }
  }
}
