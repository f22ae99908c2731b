// Password: hashes passwords with argon2id (RFC 9106) and encrypts the hashes for storage.
//
// Stored form: version 1, passes (u8), memory in KiB (u32), salt (16 bytes), encrypted hash.
// Encryption, unlike a second hash, allows the cluster secret to be rotated without the password.
// Invariant: checking an unknown name takes as long as checking a known one (`nobody`).
// Not here: password policy (PasswordRules), the hashing threads (Node).

import CArgon2
import Schema
import Support
@_spi(_Unicode) import Swift
import Synchronization
import Wire

/// The stored salt and hash against which a password is checked.
public struct PasswordVerifier: Hashable, Sendable {
  // These costs are the minimum in OWASP's password storage cheat sheet. One hash takes about 38 ms
  // on one core.
  private static let passes: UInt32 = 2
  private static let kibibytes: UInt32 = 19 * 1024
  private static let saltBytes = 16
  private static let hashBytes = 32
  /// The size of the encrypted hash in `SecretBox` format version 2.
  private static let sealedBytes = 33 + hashBytes

  fileprivate var passes = Self.passes
  fileprivate var kibibytes = Self.kibibytes
  fileprivate var salt: [UInt8]
  package private(set) var sealed: [UInt8]

  /// A placeholder for a missing verifier. No password matches it.
  public static let placeholder = PasswordVerifier(
    salt: [UInt8](repeating: 0, count: saltBytes),
    // These bytes look like a value without a fingerprint, so decryption is attempted and takes the usual time.
    sealed: [UInt8](repeating: 1, count: sealedBytes))

  private init(salt: [UInt8], sealed: [UInt8]) {
    self.salt = salt
    self.sealed = sealed
  }

  /// Fails for invalid data, including the empty value of a user without a password.
  public init?(stored: [UInt8]) {
    var r = ByteReader(stored)
    guard (try? r.u8()) == 1, let passes = try? r.u8(), let memory = try? r.u32(),
      let salt = try? r.raw(Self.saltBytes), let sealed = try? r.raw(r.left)
    else { return nil }
    (self.passes, kibibytes, self.salt, self.sealed) = (UInt32(passes), memory, salt, sealed)
  }

  /// Creates a verifier from the result of a `PasswordJob.fresh` job.
  public init(_ job: PasswordJob, hash: PasswordHash, _ vault: Vault) {
    self.init(salt: job.salt, sealed: vault.personalData.seal(hash.forms[0]))
  }

  /// The bytes for `UserSecrets.verifier`.
  public var stored: [UInt8] {
    var w = ByteWriter(capacity: 64)
    w.u8(1)
    w.u8(UInt8(clamping: passes))
    w.u32(kibibytes)
    w.raw(salt)
    w.raw(sealed)
    return w.bytes
  }

  /// Returns whether `hash`, computed by `PasswordJob`, matches. Compares in constant time.
  public func matches(_ hash: PasswordHash, _ vault: Vault) -> Bool {
    guard let known = vault.personalData.open(sealed), known.count == Self.hashBytes else {
      return false
    }
    return hash.forms.contains { ConstantTime.equal(known, $0) }
  }

  /// Returns the verifier re-encrypted with the current secret, or `nil` if decryption fails.
  func renewed(_ vault: Vault) -> PasswordVerifier? {
    guard let sealed = vault.personalData.renewed(sealed) else { return nil }
    var new = self
    new.sealed = sealed
    return new
  }
}

/// The 32-byte hashes of a password's Unicode forms, of which there is at least one.
public struct PasswordHash: Sendable {
  fileprivate let forms: [[UInt8]]
}

/// A password to be hashed on a dedicated thread.
public struct PasswordJob: Sendable {
  /// The distinct encodings of the password.
  private var forms: [[UInt8]]
  fileprivate let salt: [UInt8]
  private let passes: UInt32
  private let kibibytes: UInt32
  /// The job's slot in the login concurrency limit, released when the job is deallocated.
  private let slot: LoginSlot

  /// Creates a job for checking `password` against `verifier`.
  public init(_ password: String, against verifier: PasswordVerifier, _ slot: LoginSlot) {
    (salt, passes, kibibytes) = (verifier.salt, verifier.passes, verifier.kibibytes)
    self.slot = slot
    forms = password.unicodeForms
  }

  /// Creates a job for storing `password` with a new salt.
  public static func fresh(_ password: String, _ slot: LoginSlot) -> PasswordJob {
    var verifier = PasswordVerifier.placeholder
    verifier.salt = Random.bytes(verifier.salt.count)
    var job = PasswordJob(password, against: verifier, slot)
    // A node of release 0.6 tries only the typed form, so that is kept unless no other device could produce it.
    job.forms = [job.forms.count > 2 ? job.forms[1] : job.forms[0]]
    return job
  }

  /// Returns the hash, or `nil` if memory runs out. Takes about 40 ms for each form.
  public func run() -> PasswordHash? {
    var hashes: [[UInt8]] = []
    for form in forms {
      var hash = [UInt8](repeating: 0, count: 32)
      let result = argon2id_hash_raw(
        passes, kibibytes, 1, form, form.count, salt, salt.count, &hash, hash.count)
      guard result == ARGON2_OK.rawValue else { return nil }
      hashes.append(hash)
    }
    return PasswordHash(forms: hashes)
  }
}

/// Limits concurrent logins on this node, so that attempts reach the log no faster than passwords
/// can be checked.
public final class LoginConcurrencyLimit: Sendable {
  /// The maximum number of concurrent logins. Hashing this many passwords takes one core about 2.5 seconds.
  private static let slotsMax = 64

  private static let mailsPerSecond: Int64 = 50
  private static let failureInterval: Int64 = 40_000
  private static let failureBurst: Int64 = 1_000

  private let inUse = Atomic<Int>(0)
  /// The start of the current second in microseconds, plus the number of emails requested in it.
  private let mails = Atomic<Int64>(0)

  /// The time at which the wrong passwords so far would end, at one per `failureInterval`.
  private let failuresEnd = Atomic<Int64>(0)

  public init() {}

  /// Returns whether an unknown device may try a password. However fast the node hashes, wrong passwords under many
  /// names must not quickly evict the recorded attempts.
  func admitsStranger(at time: Int64) -> Bool {
    failuresEnd.load(ordering: .relaxed) - time < Self.failureBurst * Self.failureInterval
  }

  func noteFailure(at time: Int64) {
    failuresEnd.max(time, ordering: .relaxed)
    failuresEnd.add(Self.failureInterval, ordering: .relaxed)
  }

  /// Returns whether an anonymous client may request an email now. No password hash slows these
  /// requests, and too many would evict recorded login attempts.
  package func admitMail(at time: Int64) -> Bool {
    mails.max(time / 1_000_000 * 1_000_000, ordering: .relaxed)
    return mails.add(1, ordering: .relaxed).newValue % 1_000_000 <= Self.mailsPerSecond
  }

  /// Acquires a slot, or returns `nil`. Half of the slots are reserved for known devices.
  public func take(isKnown: Bool) -> LoginSlot? {
    let limit = isKnown ? Self.slotsMax : Self.slotsMax / 2
    guard inUse.add(1, ordering: .relaxed).newValue <= limit else {
      inUse.subtract(1, ordering: .relaxed)
      return nil
    }
    return LoginSlot { [self] in inUse.subtract(1, ordering: .relaxed) }
  }
}

/// A login slot, released on deallocation.
public final class LoginSlot: Sendable {
  private let free: @Sendable () -> Void

  package init(free: @escaping @Sendable () -> Void) { self.free = free }

  deinit { free() }
}

extension String {
  /// The distinct UTF-8 spellings of the text: as given, composed and decomposed.
  var unicodeForms: [[UInt8]] {
    [_nfc.flatMap(\.utf8), _nfd.flatMap(\.utf8)].reduce(into: [Array(utf8)]) {
      if !$0.contains($1) { $0.append($1) }
    }
  }
}
