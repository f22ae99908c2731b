// The domains to which passkeys belong.
//
// Not here: verifying passkeys (Gateway/Passkeys).

import Gateway
import Support

/// The relying parties of the two ports.
struct PasskeySettings {
  /// `nil` if the public URL cannot have passkeys, because it has an IP address or no TLS.
  let customers: RelyingParty?
  let operators: RelyingParty

  init(_ sources: SettingSources, _ publicURL: PublicURL?, name: String) throws(SettingError) {
    if let value = sources[.passkeyDomain] {
      let id = try Self.party(value, name: name).id
      customers = RelyingParty(id: id, name: name, site: publicURL)
      if customers == nil, let publicURL {
        throw value.invalid(
          "browsers do not let \(publicURL) use passkeys of '\(id)'; use https and the host of "
            + "--public-url, or a domain above it", related: [.publicURL])
      }
    } else {
      customers = RelyingParty(id: publicURL?.host ?? "localhost", name: name, site: publicURL)
    }
    let local = SettingValue(name: .adminPasskeyDomain, text: "localhost", origin: "the default")
    operators = try Self.party(sources[.adminPasskeyDomain] ?? local, name: "\(name) console")
  }

  private static func party(_ value: SettingValue, name: String) throws(SettingError)
    -> RelyingParty
  {
    guard let party = RelyingParty(id: PlainText.trimmed(value.text).lowercased(), name: name)
    else {
      throw value.invalid(
        "'\(value.text)' is not a domain such as example.com; leave out the scheme and the port, "
          + "and note that passkeys cannot belong to an IP address")
    }
    return party
  }
}
