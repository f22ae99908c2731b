// The TLS certificates of a node's client, admin and FIX ports.
//
// Not here: reloading one of them (CertificateReloader), peer certificates (PeerCertificate).

import Logging

/// The certificates of `--tls-certificate` and `--admin-tls-certificate`.
struct NodeCertificates: Sendable {
  let general: CertificateReloader?
  let admin: CertificateReloader?

  /// Loads the files. Blocking.
  init(_ settings: NodeSettings, log: Logger) throws {
    func load(_ files: TLSFiles?, isAdmin: Bool) throws -> CertificateReloader? {
      try files.map {
        try CertificateReloader($0, saved: SavedCertificate(settings, isAdmin: isAdmin), log: log)
      }
    }
    general = try load(settings.certificate, isAdmin: false)
    admin = try load(settings.adminCertificate, isAdmin: true)
  }

  var all: [CertificateReloader] { [general, admin].compactMap { $0 } }

  /// When the first of them expires, in seconds since 1970.
  var end: Int64? { all.map(\.end).min() }

  var isRefused: Bool { all.contains { $0.objection != nil } }

  /// Saves the pairs in use, and deletes the saved ones that are no longer configured.
  func save(_ settings: NodeSettings) throws {
    for (certificate, isAdmin) in [(general, false), (admin, true)] {
      if let certificate {
        certificate.save()
      } else {
        try SavedCertificate(settings, isAdmin: isAdmin).remove()
      }
    }
  }
}
