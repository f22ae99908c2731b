// IDToken: parses an OpenID Connect ID token and validates its claims (OpenID Connect Core 1.0, section 3.1.3.7).
//
// Invariant: keys and key URLs in the token's header are ignored. Only the provider's key set counts.
// Not here: signatures (SigningKey), obtaining the token (OpenIDClient).

import Support

/// A signed JSON Web Token whose signature is not verified yet.
struct IDToken {
  static let bytesMax = 65_536
  /// The tolerated difference between the provider's clock and the cluster's, in seconds.
  private static let leeway = 60.0

  let algorithm: SigningAlgorithm
  let keyID: String?
  /// The bytes that the signature covers.
  let signed: [UInt8]
  let signature: [UInt8]
  let claims: JSONValue

  init(_ text: String) throws(ProviderFailure) {
    guard text.utf8.count <= Self.bytesMax else { throw .rejected("the ID token is too large") }
    let parts = text.utf8.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
    let decoded = parts.compactMap { Base64URL.decode(String(decoding: $0, as: UTF8.self)) }
    guard parts.count == 3, decoded.count == 3, let header = try? JSONValue.parse(decoded[0]),
      let claims = try? JSONValue.parse(decoded[1]), header["crit"] == nil
    else { throw .rejected("the ID token is not a signed JSON Web Token") }
    guard let algorithm = header["alg"]?.text.flatMap(SigningAlgorithm.init) else {
      throw .rejected(
        "the ID token uses the algorithm \(quoted(header["alg"])); configure the provider for RS256, PS256 or ES256"
      )
    }
    self.algorithm = algorithm
    self.claims = claims
    keyID = header["kid"]?.text
    signed = Array(text.utf8.dropLast(parts[2].count + 1))
    signature = decoded[2]
  }

  /// Returns the identity if the token was issued for this client and this login, and is valid at `time`.
  func identity(
    issuer: ProviderURL, client: String, nonce: String, at time: Int64
  ) throws(ProviderFailure) -> ProviderIdentity {
    guard issuer.isNamed(by: claims["iss"]?.text ?? "") else {
      throw .rejected("the ID token has the issuer \(quoted(claims["iss"])), not \(issuer)")
    }
    let audiences = claims["aud"].map { $0.elements ?? [$0] } ?? []
    // With several audiences, `azp` names the one that requested the token.
    let party = claims["azp"] ?? (audiences.count == 1 ? audiences[0] : .null)
    guard audiences.contains(.string(client)), party == .string(client) else {
      throw .rejected("the ID token's audience (aud, azp) is not the client \(client)")
    }
    guard claims["nonce"]?.text == nonce else {
      throw .rejected("the ID token has the nonce of another login")
    }
    let now = Double(time / 1_000_000)
    guard let expiry = seconds("exp"), now < expiry + Self.leeway else {
      throw .rejected("the ID token has expired; check the clocks of the provider and the nodes")
    }
    guard let issued = seconds("iat"), max(issued, seconds("nbf") ?? 0) <= now + Self.leeway else {
      throw .rejected(
        "the ID token is not valid yet; check the clocks of the provider and the nodes")
    }
    guard let subject = claims["sub"]?.text, (1...255).contains(subject.utf8.count) else {
      throw .rejected("the ID token has no subject of 1 to 255 bytes")
    }
    var identity = ProviderIdentity(issuer: issuer.description, subject: subject)
    identity.readEmail(claims)
    return identity
  }

  /// Returns when the provider checked the user's credentials, in microseconds, or 0 unless it reports a time from
  /// `earliest` on.
  func authenticationTime(from earliest: Int64, at time: Int64) -> Int64 {
    let (first, now) = (Double(earliest / 1_000_000), Double(time / 1_000_000))
    guard let claimed = seconds("auth_time"), claimed >= first - Self.leeway,
      claimed <= now + Self.leeway
    else { return 0 }
    return Int64(min(claimed, now)) * 1_000_000
  }

  private func seconds(_ name: String) -> Double? {
    guard case .number(let digits) = claims[name] else { return nil }
    return Double(digits)
  }
}

extension ProviderURL {
  /// Returns whether `text` names this issuer.
  func isNamed(by text: String) -> Bool {
    // Google documents both forms of its issuer.
    ProviderURL(issuer: text == "accounts.google.com" ? "https://" + text : text) == self
  }
}

/// Formats a provider's string for a log line.
func quoted(_ value: JSONValue?) -> String {
  let bytes = (value?.text ?? "").utf8.filter { (0x20..<0x7F).contains($0) }.prefix(200)
  return "'\(String(decoding: bytes, as: UTF8.self))'"
}
