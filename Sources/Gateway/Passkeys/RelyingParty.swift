// RelyingParty: the site to which passkeys belong, and the checks that a response was made for it.
//
// Not here: challenges (PasskeyChallenge), signatures (PasskeyCheck).

import Support
import Wire

/// A WebAuthn relying party.
public struct RelyingParty: Hashable, Sendable {
  /// The domain to which browsers bind the passkeys.
  public let id: String
  /// The name that authenticators show.
  public let name: String
  /// The only page that may use the passkeys. Without it, any secure page under `id` may.
  let site: PublicURL?

  /// Fails if `id` is not a domain name in lower-case ASCII, or if `site` is not under it. Browsers reject IP
  /// addresses.
  public init?(id: String, name: String, site: PublicURL? = nil) {
    let labels = id.split(separator: ".", omittingEmptySubsequences: false)
    let isLabel = { (label: Substring) in
      (1...63).contains(label.utf8.count)
        && label.allSatisfy { $0 == "-" || $0.isASCII && ($0.isLowercase || $0.isNumber) }
    }
    guard id.utf8.count <= 253, labels.allSatisfy(isLabel),
      labels.last?.allSatisfy(\.isNumber) == false
    else { return nil }
    (self.id, self.name, self.site) = (id, name, site)
    guard site.map(covers) ?? true else { return nil }
  }

  /// Returns whether browsers let the page use this party's passkeys.
  private func covers(_ page: PublicURL) -> Bool {
    func isUnder(_ domain: String) -> Bool {
      page.host == domain || page.host.hasSuffix("." + domain)
    }
    return isUnder(id) && (page.isSecure || isUnder("localhost"))
  }

  /// Checks a response's type, origin and relying party, and returns the challenge that it answers.
  func challenge(
    type: String, clientData: [UInt8], _ data: AuthenticatorData
  ) throws(UserError) -> [UInt8] {
    guard let client = try? JSONValue.parse(clientData, depthMax: 4), client["type"]?.text == type,
      let challenge = client["challenge"]?.text.flatMap({ Base64URL.decode($0) }),
      data.isUserPresent
    else { throw .passkey(.malformed) }
    guard let origin = client["origin"]?.text, let page = PublicURL(origin), page.origin == origin,
      site.map({ $0 == page }) ?? covers(page), client["crossOrigin"] != .bool(true),
      data.partyHash == SHA256.of(id.utf8)
    else { throw .passkey(.otherSite) }
    return challenge
  }
}

/// The reason why a passkey's response was rejected.
public enum PasskeyError: Hashable, Sendable, CaseIterable {
  case malformed, otherSite, expired, used, cloned, registered, unsupported, unverified

  var details: (text: String, key: AccountMessage) {
    switch self {
    case .malformed:
      (
        "The passkey's response could not be read. Try again, or use another passkey.",
        .passkeyMalformed
      )
    case .otherSite:
      ("The passkey was used on another site. Open the exchange's own address.", .passkeySite)
    case .expired:
      ("The passkey request has expired or was for another action. Try again.", .passkeyExpired)
    case .used: ("This passkey request was already used. Try again.", .passkeyUsed)
    case .cloned:
      (
        "This passkey's counter went backwards, so it may have been copied. Use another second factor, and remove it.",
        .passkeyCopied
      )
    case .registered: ("This passkey is already registered.", .passkeyKnown)
    case .unsupported:
      (
        "This passkey has an unsupported key type. Use another device or security key.",
        .passkeyType
      )
    case .unverified:
      (
        "This action needs the passkey's PIN, fingerprint or face check. Try again, or use another second factor.",
        .passkeyUnverified
      )
    }
  }
}
