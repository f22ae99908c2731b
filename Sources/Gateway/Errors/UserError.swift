// UserError: the errors shown to users. They do not reveal whether a login name exists.
//
// Invariant: the switch over `Rejection` has no default, so a new rejection does not compile without a message.
// Not here: the checks that raise them (the flows), invalid input (InputError), Binance's errors (APIError).

import Schema

/// The reason a user's request was rejected.
public enum UserError: Error, Hashable, Sendable {
  /// A kind of object that a request can name.
  public enum Object: String, Sendable, CaseIterable {
    case address, asset, key, network, passkey, path, session, user, withdrawal
  }

  /// Something that this exchange does not offer.
  public enum Service: Sendable, CaseIterable {
    case logins, signUp, mail, passkeys, provider, verification
    /// A feature of a newer behaviour version.
    case newerVersion
    /// A feature that an operator has disabled.
    case disabledFeature
    /// The whole exchange, which is closed after a restore.
    case exchange
  }

  case input(InputError)
  /// Invalid input from an operator, with a complete sentence. It has no identity, because the console is in English.
  case operatorInput(String)
  case wrong, code, password, login, locked, csrf, forbidden, factor
  /// The object does not exist or belongs to another user.
  case unknown(Object)
  case used, outdated, taken, shown, link
  /// Like `link`, for a link that a newer one replaced or whose issuer lost the right to issue it.
  case linkRevoked
  /// A limit is reached. The message names it.
  case full(AccountMessage = .full)
  /// The present state does not allow the request. The message names the cause.
  case state(AccountMessage = .state)
  /// A withdrawal or address error.
  case funds(FundsRejection)
  case openID(OpenIDError)
  /// Like `code`, for a user who can also sign this challenge with a passkey.
  case challenge(PasskeyOptions)
  case passkey(PasskeyError)
  /// The policy requires a second factor, and the user has no other one.
  case lastFactor
  /// Like `login`, for a session that ended because the account was locked.
  case lockedOut
  /// Like `csrf`, for a page that was not opened at this public URL.
  case otherAddress(String)
  /// Rate limited for this many seconds.
  case wait(Int64)
  case busy, unclear
  case unavailable(Service)
}

extension UserError {
  /// Converts an engine rejection.
  public init(_ rejection: Rejection) {
    self =
      switch rejection {
      case .userUnknown: .unknown(.user)
      case .userExists: .taken
      case .userStateRefused: .state(.accountState)
      case .proofOutdated: .outdated
      case .proofUsed: .used
      case .proofMissing: .code
      case .roleMissing, .permissionMissing, .permissionsExceedAccount: .forbidden
      case .sessionUnknown: .login
      case .keyUnknown: .unknown(.key)
      case .limitReached, .accountsFull, .apiKeysFull, .usersFull, .sessionsFull, .assetsFull,
        .symbolsFull, .openOrdersFull, .waitingRequestsFull, .countdownsFull, .commissionsFull,
        .proposalsFull, .networksFull, .movementsFull, .openWithdrawalsFull, .reversalsFull,
        .connectorsFull, .walletsFull, .pendingDepositsFull, .unusedAddressesFull, .findingsFull,
        .unassignedItemsFull:
        .full(.capacity)
      case .payeesFull: .full()
      case .payeeUnknown: .unknown(.address)
      case .payeeExists: .funds(.known)
      case .addressesOut: .funds(.noDepositAddress)
      case .fundsIDReused: .funds(.idReused)
      case .withdrawalUnknown: .unknown(.withdrawal)
      case .withdrawalStateRefused: .state(.withdrawalState)
      case .restoreUnconfirmed: .state(.withdrawalChecked)
      case .exchangeClosed: .unavailable(.exchange)
      case .networkClosed: .state(.networkClosed)
      case .notMainAccount: .state(.withdrawalAccount)
      case .factorMissing: .state(.factor)
      case .insufficientBalance: .state(.balance)
      case .withdrawalsOpen: .state(.withdrawalsOpen)
      case .amountInvalid: .state(.outOfRange)
      case .assetUnknown: .state(.unknownAsset)
      // FundsRejection adds the times and amounts, unless the state cannot be read.
      case .withdrawalsHeld, .payeeTooNew, .withdrawalSize, .withdrawalStep, .allowanceExceeded:
        .state(.withdrawalRules)
      case .deadlinePassed, .secretOutdated: .busy
      case .featureRefused: .unavailable(.disabledFeature)
      case .behaviourRefused: .state(.version)
      case .invalidDefinition: .input(.outOfRange)
      // Only API keys, orders, operators and connectors cause these.
      case .timestampAhead, .keyRevoked, .tooManyOrders10Seconds, .tooManyOrdersDay, .symbolUnknown,
        .marketClosed, .orderTypeNotSupported, .filterPrice, .filterLotSize, .filterMarketLotSize,
        .filterNotional, .filterMaxOpenOrders, .priceTimesQuantityZero, .duplicateClientOrderID,
        .wouldTakeImmediately, .selfTradePreventionNotAllowed, .liquidityBelowLotSize,
        .liquidityBelowMarketLotSize, .quantityTooLarge, .wouldTriggerImmediately,
        .icebergExceedsQuantity, .combinationNotSupported, .pegNotAllowed, .pegPriceNotAllowed,
        .liquidityTooLowForPeg, .pricesNotRelated, .duplicateListID, .listUnknown, .amendIncreases,
        .amendChangesNothing, .amendPendingProceeds, .filterMaxAmendments, .filterPercentPrice,
        .filterPercentPriceBySide, .filterIcebergParts, .filterMaxAlgoOrders,
        .filterMaxIcebergOrders, .filterMaxOrderLists, .filterMaxPosition, .filterTrailingDelta,
        .filterExchangeMaxOrders, .filterExchangeMaxAlgoOrders, .filterExchangeMaxIcebergOrders,
        .filterExchangeMaxOrderLists, .filterMaxAsset, .orderUnknown, .cancelIDsDisagree,
        .cancelRestricted, .noOpenOrders, .accountUnknown, .accountExists, .apiKeyExists,
        .assetExists, .symbolExists, .genesisRepeated, .proposalUnknown, .proposalOutdated,
        .userKept, .invitationDelayed, .addressUnknown, .depositDiffers, .depositCredited,
        .reversalUnknown, .claimedByOther, .networkForbidden, .transactionUnknown, .depositUnknown,
        .reviewRefused, .depositReported, .walletUnknown, .addressNotUnused, .auctionOrderRefused,
        .auctionFull, .auctionSelfTrade, .auctionRequired, .marketStateRefused,
        .delistingUnfinished, .auctionUnfinished, .overtakenByCancel, .tooManyWaitingRequests,
        .stopsUnfinished, .icebergSliceTooSmall, .verificationMissing, .leaseHeld,
        .correctionExceeds, .correctionProposed, .contradictsConnector, .notInBooks, .booksChanged,
        .bankBusy, .listedAsUnassigned, .paidInBatch, .debitedByStatement, .destinationRefused,
        .engineFault:
        .state()
      }
  }

  /// The response, with the body `{code, error, key, values, field?}`. A challenge adds `passkey`, and
  /// `lockedOut` adds `locked`.
  public var response: Response {
    let details = details
    var result = Response.json(status: details.status, capacity: 256) {
      $0.object {
        $0.field("code", details.code)
        $0.field("error", details.text)
        details.identity?.write(to: &$0)
        if self == .lockedOut { $0.field("locked", true) }
        guard case .challenge(let options) = self else { return }
        $0.key("passkey")
        options.write(to: &$0)
      }
    }
    if case .wait(let seconds) = self { result.retryAfter = seconds }
    if self == .busy { result.retryAfter = 1 }
    return result
  }

  /// The HTTP status, the error code, the English text and the identity.
  typealias Details = (status: Int, code: String, text: String, identity: ErrorIdentity?)

  var details: Details {
    switch self {
    case .input(let error): (400, "input", error.details.text, error.details.identity)
    case .operatorInput(let text): (400, "input", text, nil)
    case .wrong: (401, "wrong", "The name, password or code is incorrect.", .init(.wrong))
    case .code: (401, "code", "Enter your authenticator code.", .init(.code, field: "code"))
    case .challenge:
      (
        401, "code", "Use your passkey, or enter your authenticator code.",
        .init(.codeOrPasskey, field: "code")
      )
    case .passkey(let error): (400, "passkey", error.details.text, .init(error.details.key))
    case .lastFactor:
      (
        403, "forbidden", "This exchange requires a second factor. Add another one first.",
        .init(.lastFactor)
      )
    case .password: (401, "password", "Enter your password.", .init(.password, field: "password"))
    case .login: (401, "login", "Log in first.", .init(.login))
    case .lockedOut: (401, "login", "This account is locked. Contact the exchange.", .init(.locked))
    case .locked: (403, "locked", "This account is locked. Contact the exchange.", .init(.locked))
    case .csrf: (403, "csrf", "Reload the page and try again.", .init(.reload))
    case .otherAddress(let url):
      (403, "csrf", "Open the exchange at \(url) to continue.", .init(.address, ["url": url]))
    case .forbidden: (403, "forbidden", "You do not have permission to do this.", .init(.forbidden))
    case .factor: (403, "factor", "Enable two-factor authentication first.", .init(.factor))
    case .unknown(let object):
      (404, "unknown", "There is no such \(object.rawValue).", .init(object.key))
    case .used:
      (
        409, "used", "This code has already been used. Wait for the next one.",
        .init(.used, field: "code")
      )
    case .outdated:
      (409, "outdated", "Your login details have changed. Log in again.", .init(.outdated))
    case .taken: (409, "taken", "This name is taken.", .init(.taken, field: "name"))
    case .full(let key):
      (409, "full", "You have reached the limit. Remove an entry first.", .init(key))
    case .state(.closeDust):
      (
        409, "state",
        "The account has balances too small to sell or withdraw. To give them up, send 'forfeit' from GET remainders.",
        .init(.closeDust)
      )
    case .state(.closeChanged):
      (
        409, "state",
        "The balances differ from those that 'forfeit' names. Review GET remainders again.",
        .init(.closeChanged)
      )
    case .state(.withdrawalChecked):
      (
        409, "state", "This withdrawal is being checked after an outage. Try again later.",
        .init(.withdrawalChecked)
      )
    case .state(let key): (409, "state", "This action is no longer possible.", .init(key))
    case .shown:
      (
        409, "shown", "This was already created, and its secret cannot be shown again. Replace it.",
        .init(.shown)
      )
    case .funds(let funds): (funds.status, funds.name, funds.message, funds.identity)
    case .openID(let error): error.details
    case .link: (410, "link", "This link was used or has expired. Request a new one.", .init(.link))
    case .linkRevoked:
      (
        410, "link", "This link was revoked. Use a newer one, or request one.",
        .init(.linkRevoked)
      )
    case .wait(let seconds):
      (
        429, "wait", "Too many attempts. Try again in \(Self.duration(seconds)).",
        .init(.wait, ["duration": Self.duration(seconds)])
      )
    case .busy: (503, "busy", "The exchange is busy. Try again in a moment.", .init(.busy))
    case .unclear:
      (
        504, "unclear", "The request may or may not have succeeded. Check before you try again.",
        .init(.unclear)
      )
    case .unavailable(let service):
      (503, "unavailable", service.details.text, .init(service.details.key))
    }
  }

  /// Formats a duration in seconds, minutes or hours, rounded up.
  private static func duration(_ seconds: Int64) -> String {
    let (length, unit): (Int64, String) =
      seconds <= 90 ? (1, "second") : seconds <= 5400 ? (60, "minute") : (3600, "hour")
    let count = (seconds + length - 1) / length
    return "\(count) \(unit)\(count == 1 ? "" : "s")"
  }
}

extension UserError.Object {
  fileprivate var key: AccountMessage {
    switch self {
    case .address: .unknownAddress
    case .asset: .unknownAsset
    case .key: .unknownKey
    case .network: .unknownNetwork
    case .passkey: .unknownPasskey
    case .path: .unknownPath
    case .session: .unknownSession
    case .user: .unknownUser
    case .withdrawal: .unknownWithdrawal
    }
  }
}

extension UserError.Service {
  fileprivate var details: (text: String, key: AccountMessage) {
    switch self {
    case .logins:
      ("Logins require a cluster secret, and TLS unless the port is on loopback.", .noLogins)
    case .signUp: ("Accounts are opened by invitation only. Contact the exchange.", .noSignUp)
    case .mail:
      ("This exchange does not send email. Contact it for a password reset link.", .noMail)
    case .passkeys:
      ("This exchange does not offer passkeys. Use an authenticator app.", .noPasskeys)
    case .provider:
      ("This exchange has no sign-in provider. Log in with your password.", .noProvider)
    case .verification:
      ("This exchange has no verification page. Contact its support.", .noVerification)
    case .newerVersion:
      ("This feature is unavailable until an operator raises the behaviour version.", .version)
    case .disabledFeature: ("The exchange has disabled this feature.", .disabled)
    case .exchange: ("The exchange is closed for maintenance. Try again later.", .maintenance)
    }
  }
}
