// SecretCheck: detects that the stored API keys and logins were encrypted with a cluster secret that this node does not
// have.
//
// The replicated state records its secret's fingerprint only after the first `exctl key reseal`. Until then the only
// evidence is whether stored values decrypt.

import Market
import Schema

/// Compares this node's cluster secrets with the state. Used by one thread at a time.
public struct SecretCheck: Sendable {
  /// A secret that the state needs and this node lacks.
  public struct Fault: Equatable, Sendable {
    public let description: String
    /// Whether the node must report that it is not ready. False if newer values decrypt, because
    /// the exchange has then already been running without the missing secret.
    public let preventsServing: Bool
  }

  /// Progress through one kind of value. A scan stops for good at the first value that decrypts, so it costs one
  /// decryption with the right secret.
  private struct Scan: Sendable {
    var lastID: UInt64 = 0
    var failures = 0
    var hasDecrypted = false
  }

  private let vault: Vault
  private let apiSecrets: SecretBox
  private var keys = Scan()
  private var logins = Scan()
  /// The fingerprint in the first value that failed. Values written before behaviour version 6 have none.
  private var needed: SecretName?

  public init(_ vault: Vault, _ apiSecrets: SecretBox) {
    self.vault = vault
    self.apiSecrets = apiSecrets
  }

  /// Examines the values added since the last call, and returns the current fault.
  ///
  /// - Throws: if a row cannot be read. The next call continues at that row.
  public mutating func update(_ model: ReadModel) throws -> Fault? {
    let directory = model.catalog.directory
    let current = directory.secret
    guard current == .first else {
      return vault.secrets.problem(withCurrent: current).map {
        Fault(description: $0, preventsServing: true)
      }
    }
    while !keys.hasDecrypted, let key = directory.nextKey(after: KeyID(keys.lastID)) {
      keys = advance(keys, past: key.id.value, key.revoked ? [] : key.sealedSecret, apiSecrets)
    }
    while !logins.hasDecrypted, let user = directory.nextUser(after: UserID(logins.lastID)) {
      let sealed = user.state == .erased ? nil : try model.secrets(of: user.id)?.key
      logins = advance(logins, past: user.id.value, sealed ?? [], vault.personalData)
    }
    return fault
  }

  /// Tries to decrypt the next stored value, and returns the updated scan. `sealed` is empty for a
  /// value that needs no secret.
  private mutating func advance(_ scan: Scan, past id: UInt64, _ sealed: [UInt8], _ box: SecretBox)
    -> Scan
  {
    var scan = scan
    scan.lastID = id
    guard !sealed.isEmpty else { return scan }
    scan.hasDecrypted = box.open(sealed) != nil
    if !scan.hasDecrypted {
      scan.failures += 1
      needed = needed ?? SecretName(in: sealed)
    }
    return scan
  }

  private var fault: Fault? {
    guard keys.failures + logins.failures > 0 else { return nil }
    let isPartial = keys.hasDecrypted || logins.hasDecrypted
    let subject =
      isPartial
      ? "missing cluster secret: older API keys or logins"
      : "wrong cluster secret: the API keys and logins"
    let secret = needed.map { "secret \($0)" } ?? "the secret that the cluster was created with"
    return Fault(
      description:
        "\(subject) need \(secret), but this node has \(vault.secrets.fingerprints); restart with that "
        + "secret in --cluster-secret-file, or, if it is lost, run 'exctl key reseal' to continue without them",
      preventsServing: !isPartial)
  }
}

extension ClusterSecrets {
  /// Returns an error message if this node lacks `current`, the secret selected by the replicated state.
  public func problem(withCurrent current: SecretName) -> String? {
    guard current != .first, !names.contains(current) else { return nil }
    return
      "API keys and logins were moved to another cluster secret, \(current), but this node has "
      + "\(fingerprints); put that secret in --cluster-secret-file or --next-secret-file"
  }

  fileprivate var fingerprints: String { names.map(\.description).joined(separator: " and ") }
}
