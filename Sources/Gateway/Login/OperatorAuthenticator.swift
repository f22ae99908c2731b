// OperatorAuthenticator: authenticates operators on the admin port by bearer token and second factor.
//
// Not here: routes (Admin), role permissions (Schema's Privilege).

import Market
import Schema
import Wire

/// A logged-in operator or service.
public struct OperatorLogin: Sendable {
  public let session: Session
  public let user: User
}

/// Authenticates operators. Safe to share; its only state is the login concurrency limit.
public struct OperatorAuthenticator: Sendable {
  public let flow: LoginFlow
  /// The issuer name shown in authenticator apps.
  public let venue: String
  /// The exchange's public URL, used in links for customers.
  public let site: String
  /// Composes emails; `nil` without a mail server.
  public var composer: MailComposer?
  /// The site to which operators' passkeys belong; `nil` if they cannot use any.
  public var relyingParty: RelyingParty?

  public var vault: Vault { flow.vault }

  public init(_ flow: LoginFlow, venue: String, site: String) {
    self.flow = flow
    self.venue = venue
    self.site = site
  }

  /// Returns the login for a token, or `nil` if this node knows no valid session for it.
  public func login(_ token: SessionToken, _ directory: Directory, at time: Int64) -> OperatorLogin?
  {
    guard let session = directory.session(token.session), session.scope != .customer,
      token.matches(session), time < session.end, let user = directory.user(session.user)
    else { return nil }
    return OperatorLogin(session: session, user: user)
  }

  /// Extends the session's idle timeout if due, then waits for a read index and publisher pass.
  public func refresh(_ login: OperatorLogin?, at time: Int64) -> Action {
    guard let login, login.session.isStale(at: time) else { return .barrier }
    return .submit(login.session.id.use(at: time)) { _ in .barrier }
  }

  /// Records an attempt, verifies the code or else the request's passkey, and continues with a single-use proof.
  ///
  /// - Parameters:
  ///   - password: the password to verify as well, for a change of credentials.
  ///   - failed: can replace the action that rejects the code or the passkey.
  public func prove(
    _ code: LoginCode?, or request: PasskeyRequest, password: String? = nil, _ login: OperatorLogin,
    at time: Int64, failed: @escaping @Sendable (Action) -> Action = { $0 },
    then: @escaping @Sendable (Proof) -> Action
  ) -> Action {
    let (steps, session) = (UserSteps(time: time), login.session.id)
    return steps.book(BookAttempt(session: session)) { [flow] in
      steps.readState { model in
        guard let user = model.catalog.directory.user(login.user.id),
          let secrets = try model.secrets(of: user.id)
        else { throw UserError.login }
        let passkeys = try PasskeyCheck(request, of: user, model, flow.vault, at: time)
        let proceed: @Sendable () -> Action = {
          do throws(UserError) {
            return then(try flow.proof(code, or: passkeys, of: user, secrets, at: time))
          } catch {
            return failed(
              steps.fail(error == .wrong && code != nil ? .wrongCode : error, in: session))
          }
        }
        guard let password else { return proceed() }
        guard let slot = flow.slots.take(isKnown: true) else { throw UserError.busy }
        return try flow.compare(password, secrets, slot, in: session, steps, then: proceed)
      }
    }
  }
}

/// The secret of a new service's token. A service has neither password nor code, and its session does not expire.
public struct ServiceCredentials: Sendable {
  private let secret: [UInt8]
  /// The encrypted address ranges, which the service's profile shows.
  public let device: [UInt8]

  /// Generates a secret that works from `addresses`, or from everywhere if there are none.
  public init(_ addresses: [AddressRange], _ seal: PersonalDataCipher) {
    secret = SessionToken.generateSecret(for: addresses)
    device = seal.seal(
      Device(
        address: addresses.first?.description ?? "",
        program: addresses.dropFirst().map(\.description).joined(separator: " ")))
  }

  /// The value for `Session.token`.
  public var hash: ShortHash { SessionToken.hash(of: secret) }

  /// Returns the bearer token for the service's session.
  public func token(_ session: KeyID) -> String {
    SessionToken(session: session, secret: secret).text
  }
}
