// Chooses between the TLS files and the certificate that the node served before, at a start and at a renewal.
//
// Invariant: it writes nothing, so `exnode config check` can predict a start.
// Not here: watching the files (CertificateReloader), verifying a chain (CertificateChain).

/// The certificate to serve.
struct CertificateChoice: Sendable {
  let certificate: ServerCertificate
  /// Why the previous certificate stays in use, if it does.
  private(set) var refusal: String?
  /// The time at which the chain in the files becomes valid, if that is still ahead.
  private(set) var futureBegin: Int64?

  /// Chooses at a start. Blocking.
  ///
  /// - Throws: if the files are unusable and no pair is saved.
  init(_ files: TLSFiles, saved: SavedCertificate) throws(SettingError) {
    if let old = saved.read().flatMap({ try? ServerCertificate($0, from: files) }) {
      self.init(files, after: old)
    } else {
      self.init(try ServerCertificate(files))
    }
  }

  /// Takes the files, unless they are unusable or worse than a chain that still works. Blocking.
  init(_ files: TLSFiles, after old: ServerCertificate) {
    let new: ServerCertificate
    do { new = try ServerCertificate(files, after: old.workingChain) } catch {
      self.init(keeping: old, because: "\(error)")
      return
    }
    if let objection = new.objection, let chain = old.workingChain,
      SystemClock.wall() / 1_000_000 < chain.end,
      new.chain.problem != nil || new.chain.doubt != chain.doubt
    {
      self.init(keeping: old, because: objection)
      futureBegin = new.chain.futureBegin
    } else {
      self.init(new)
    }
  }

  private init(_ new: ServerCertificate) {
    certificate = new
    futureBegin = new.chain.futureBegin
  }

  private init(keeping old: ServerCertificate, because reason: String) {
    certificate = old
    let problem = old.chain.problem.map { ", but it \($0)" } ?? ""
    refusal = "\(reason); the previous TLS certificate stays in use\(problem)"
  }

  /// Why clients cannot use the chain or key in the files, or may reject it.
  var objection: String? { refusal ?? certificate.objection }
}
