// Decides whether clients can verify a certificate chain, and until when.
//
// The node cannot know which roots its clients trust. It assumes the system's roots, a self-signed certificate in the
// file, and the root that the previous chain led to. Any other chain is taken to be signed by a private root that is
// not in the file, unless the previous chain led to a known root. Its last signature then cannot be checked.
// Not here: libcrypto (ChainVerifier), the files (ServerCertificate), acting on a problem (CertificateChoice).

/// A checked certificate chain.
struct CertificateChain: Sendable {
  /// The certificates that a client needs, from the server's to the last known issuer.
  private(set) var path: [X509Certificate]
  /// Why clients reject the chain, as the rest of a sentence about its file.
  private(set) var problem: String?
  /// An expired last certificate, which is harmless only if it is a cross-signed copy of a root that clients trust.
  /// `path` and `problem` assume that it is.
  private(set) var doubt: String?

  private let now: Int64

  /// When the whole path becomes valid, in seconds since 1970, if that was still ahead at the check.
  var futureBegin: Int64? { path.map(\.begin).filter { $0 > now }.max() }
  /// When the first certificate of the path expires, in seconds since 1970.
  var end: Int64 { path.map(\.end).min() ?? 0 }

  /// Checks the certificates of a file at `now`. `previous` is the chain that clients use so far, if it works.
  init(_ file: [X509Certificate], after previous: CertificateChain?, at now: Int64) {
    self.now = now
    // Clients use their own copy of a root, so an expired copy of the one that works for them is harmless.
    let workingRoot = previous.flatMap { $0.doubt == nil && $0.end > now ? $0.last.issuer : nil }
    let file =
      [file[0]]
      + file.dropFirst().filter { !$0.isSelfSigned || $0.end > now || $0.subject != workingRoot }
    let own = file.filter(\.isSelfSigned)
    let roots =
      own
      + (previous?.path ?? []).filter { old in
        old.isSelfSigned && !own.contains { $0.subject == old.subject }
      }
    let search = ChainVerifier(file, roots: roots, usesSystemRoots: true, at: now)
    path = search.path
    if search.failure != nil {
      problem = checkWithoutRoot(file, previous)
    } else if let lacking = path.dropLast().first(where: { !file.contains($0) }) {
      // Only this machine has it among its roots.
      problem = Self.lacks(lacking.subject)
    }
  }

  private var last: X509Certificate { path[path.count - 1] }

  /// Whether the path leads to a CA's root.
  private var hasRoot: Bool { path.count > 1 && last.isSelfSigned }

  /// Checks a chain that leads to no valid known root.
  private mutating func checkWithoutRoot(
    _ file: [X509Certificate], _ previous: CertificateChain?
  ) -> String? {
    let trusted = previous?.last.issuer
    var missing = missingIssuer(file, previous)
    if path.count > 1, !last.isSelfSigned, last.end <= now {
      let isRoot = last.subject == trusted
      if isRoot || path.count > 2 && last.issuer != trusted {
        let text =
          "contains \(last.subject), which has expired; remove it if it is a cross-signed root, or else renew it"
        // A previous chain with the same doubt is no evidence.
        doubt = isRoot && previous?.doubt == nil ? nil : text
        path.removeLast()
        if previous?.hasRoot != true { missing = nil }
      }
    }
    let result = ChainVerifier(path, roots: [last], usesSystemRoots: false, at: now)
    if let culprit = result.failure?.certificate, let reason = result.reason {
      let subject = culprit == file[0] ? "" : "depends on \(culprit.subject), which "
      return "\(subject)\(reason); install a valid chain from your CA"
    }
    // The verifier requires this only below the root.
    if path.count > 1, !last.isSelfSigned, !last.hasBasicConstraints {
      return "depends on \(last.subject), which is no CA; install a valid chain from your CA"
    }
    return missing.map(Self.lacks)
  }

  /// Returns the name of the last certificate's issuer, if there is evidence that it is not a root.
  private func missingIssuer(_ file: [X509Certificate], _ previous: CertificateChain?) -> String? {
    guard !last.isSelfSigned else { return nil }
    if previous?.hasRoot == true || path.count == 1 && last.isPublic { return last.issuer }
    if let dropped = previous?.path.first(where: { !$0.isSelfSigned && last.isSigned(by: $0) }),
      path.count == 1 || dropped.end > now
    {
      return last.issuer
    }
    // An unrelated certificate probably has the place of the right one.
    let hasStranger = file.contains { other in !path.contains { $0.subject == other.subject } }
    let hasImpostor = file.contains { $0.subject == last.issuer }
    return hasImpostor || hasStranger && last.issuer != previous?.last.issuer ? last.issuer : nil
  }

  private static func lacks(_ issuer: String) -> String {
    "lacks its issuer \(issuer); append any missing intermediate certificate and, with a private CA, its self-signed root"
  }
}
