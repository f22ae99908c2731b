// OpenIDError: the errors that customers see when they use an OpenID Connect provider.
//
// Invariant: the provider's own messages go only to the node's log.
// Not here: the errors shared with password logins (UserError).

/// The reason why a call to the provider failed, for the node's log.
public enum ProviderFailure: Error, Equatable, Sendable {
  /// The provider cannot be reached, or its configuration is unusable.
  case unavailable(String)
  /// The provider rejected the authorization code, or its ID token is invalid.
  case rejected(String)

  public var reason: String {
    switch self {
    case .unavailable(let reason), .rejected(let reason): reason
    }
  }
}

/// The reason why a login, sign-up or link through the provider was rejected.
public enum OpenIDError: Hashable, Sendable, CaseIterable {
  case unavailable, rejected, expired, noAccount, unverified, emailTaken, identityTaken, closed
  case alreadyLinked, notLinked, onlyLogin, staleLogin, unconfirmedLogin

  var details: UserError.Details {
    switch self {
    case .unavailable:
      (
        503, "provider", "The sign-in provider is unavailable. Try again later, or use a password.",
        .init(.providerDown)
      )
    case .rejected:
      (
        401, "token", "The provider's response could not be verified. Start again.",
        .init(.providerToken)
      )
    case .expired:
      (
        410, "expired",
        "This sign-in has expired, was used or began in another browser. Start again.",
        .init(.providerExpired)
      )
    case .noAccount:
      (404, "signup", "No account is linked to this identity.", .init(.providerUnknown))
    case .unverified:
      (
        403, "unverified",
        "No account is linked to this identity, and the provider has not verified a usable email address. "
          + "Log in or sign up with a password, then link the provider in Settings.",
        .init(.providerUnverified)
      )
    case .emailTaken:
      (
        409, "exists",
        "An account with this email address exists. Log in with your password, then link the provider in Settings.",
        .init(.providerEmail)
      )
    case .identityTaken:
      (409, "taken", "This identity is already linked to an account.", .init(.providerTaken))
    case .closed: (403, "closed", "This account is closed.", .init(.closed))
    case .alreadyLinked:
      (
        409, "linked", "Your account has a linked identity. Unlink it first.",
        .init(.providerLinked)
      )
    case .notLinked:
      (404, "unknown", "Your account has no linked identity.", .init(.providerNotLinked))
    case .onlyLogin:
      (409, "state", "Set a password first. Otherwise you could not log in.", .init(.providerOnly))
    case .staleLogin:
      (
        403, "fresh",
        "Log in through your provider again, then repeat this action within 5 minutes.",
        .init(.providerStale)
      )
    case .unconfirmedLogin:
      (
        403, "unconfirmed",
        "Your provider does not confirm when you signed in. Set a password in Settings, then repeat this action.",
        .init(.providerUnconfirmed)
      )
    }
  }
}
