// ClusterSecrets: the secrets shared by a cluster's nodes. One is used to encrypt, and all to decrypt.
//
// During rotation each node has two. The replicated state selects the one that encrypts
// (`UserCommand.setSecret`), so no node encrypts data that another cannot decrypt.
// Not here: loading the secrets (Node), encryption (SecretBox, Vault), re-encryption (ResealPass).

import Schema
import Wire

/// The cluster secrets available to this node.
public struct ClusterSecrets: Sendable {
  private let secrets: [[UInt8]]
  private let genesisHash: [UInt8]
  /// The fingerprint of each secret, which is stored in the values it encrypts.
  public let names: [SecretName]
  /// The secret to which all values should be re-encrypted.
  public let wanted: SecretName
  /// Returns the fingerprint of the secret that the replicated state selects.
  private let activeName: @Sendable () -> SecretName

  /// - Parameters:
  ///   - secrets: one or more secrets, starting with the exchange's original one.
  ///   - next: the secrets in the replacement file; usually empty.
  ///   - activeName: returns the secret selected by the replicated state.
  public init(
    _ secrets: [[UInt8]], next: [[UInt8]] = [], genesisHash: [UInt8],
    activeName: @escaping @Sendable () -> SecretName = { .first }
  ) {
    precondition(!secrets.isEmpty, "at least one cluster secret is required")
    self.secrets = secrets + next
    self.genesisHash = genesisHash
    self.activeName = activeName
    names = self.secrets.map { secret in
      let code = HMACKey(secret: secret).sign(Array("name".utf8)[...], genesisHash[...])
      // The fingerprint 0 is reserved.
      return SecretName(max(1, code.prefix(4).reduce(0) { $0 << 8 | UInt32($1) }))
    }
    wanted = names[next.isEmpty ? 0 : secrets.count]
  }

  /// Derives a key for `purpose` from each secret.
  package func keys(for purpose: String) -> [[UInt8]] {
    secrets.map { HMACKey(secret: $0).sign(Array(purpose.utf8)[...], genesisHash[...]) }
  }

  /// The current secret according to the replicated state. Read it before encrypting or hashing for
  /// a command, so that the command is rejected if the secret changes in between.
  package var named: SecretName { activeName() }

  /// The index of the current secret.
  package var currentIndex: Int { names.firstIndex(of: activeName()) ?? 0 }
}
