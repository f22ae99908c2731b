// ErrorIdentity: names an error, so that a page can show it in the customer's language.
//
// Invariant: keys are permanent, because operators' message files and customers' programs use them.
// Not here: the translations (web/messages), the English texts of the APIs (UserError, APIError).

import Support

/// The key of an error's message, the values of its placeholders, and the field at fault.
public struct ErrorIdentity: Hashable, Sendable {
  private enum Key: Hashable {
    case account(AccountMessage)
    case trading(TradingMessage)
  }

  private let message: Key
  let values: [String: String]
  /// The field or parameter of the request that the customer must change, if there is one.
  var field: String?

  package init(_ key: AccountMessage, _ values: [String: String] = [:], field: String? = nil) {
    (message, self.values, self.field) = (.account(key), values, field)
  }

  init(trading key: TradingMessage, field: String? = nil) {
    (message, values, self.field) = (.trading(key), [:], field)
  }

  /// The key in the message files, such as `error.amountMin`.
  var key: String {
    switch message {
    case .account(let key): "error.\(key.rawValue)"
    case .trading(let key): "rejected.\(key.rawValue)"
    }
  }

  private var sortedValues: [(String, String)] { values.sorted { $0.key < $1.key } }

  /// Adds `key`, `values` and any `field` to a JSON object.
  func write(to json: inout JSONWriter) {
    json.field("key", key)
    json.key("values")
    json.object { json in
      for (name, value) in sortedValues {
        json.key(dynamic: name)
        json.string(value)
      }
    }
    if let field { json.field("field", field) }
  }

  /// The HTTP header that identifies an error of the Binance API, whose bodies cannot gain keys.
  package var header: (String, String) {
    let named = [("key", key)] + (field.map { [("field", $0)] } ?? [])
    return ("X-Castle-Error", formEncoded(named + sortedValues.map { ("values.\($0)", $1) }))
  }
}

/// The keys `error.*`: messages about logins, settings and funds.
public enum AccountMessage: String, CaseIterable, Sendable {
  // Logins and sessions
  case wrong, code, codeOrPasskey, password, login, locked, reload, address, forbidden, factor
  case lastFactor, used, outdated, link, linkRevoked, earlyLink, wait
  // The state of the account or the exchange
  case taken, full, state, shown, busy, unclear, version, disabled, capacity, accountState
  case closeBalance, closeDust, closeChanged, noApp, keyPending, keyRate
  case noLogins, noSignUp, noMail, noPasskeys, noProvider, noVerification, maintenance
  // Objects that do not exist
  case unknownAddress, unknownAsset, unknownKey, unknownNetwork, unknownPasskey, unknownPath
  case unknownSession, unknownUser, unknownWithdrawal
  // Input
  case body, fieldUnknown, fieldMissing, fieldText, fieldTexts, fieldNumber, fieldInvalid, text
  case tooLong, outOfRange, period, codeFormat, email, passwordUnwanted, profile, language
  case passwordShort, passwordLong, passwordUniform, passwordName, passwordCommon, passwordPattern
  case keyPermissions, keyPublic, keyAddresses, keyAddressCount, keyUnrestricted
  // Passkeys
  case passkeyName, passkeyMalformed, passkeySite, passkeyExpired, passkeyUsed, passkeyCopied
  case passkeyKnown, passkeyType, passkeyUnverified
  // Withdrawals
  case withdrawalCode, withdrawalsClosed, withdrawalsLevel, withdrawalsDisabled, withdrawalsHeld
  case withdrawalsOpen, withdrawalID, withdrawalAccount, withdrawalRules, withdrawalState
  case withdrawalChecked
  case allowance, balance, amountFormat, amountAmbiguous, amountDecimals, amountLarge, amountStep
  case amountMin, amountRange, networkClosed
  case payeeUnknown, payeeEarly, payeeKnown, payeeAddress, payeeTag, tagMissing, tagUnused
  case payeeIBAN, payeeHolder
  // Deposits
  case depositsClosed, depositAddress, depositPending, depositLocked, depositLevel
  // OpenID Connect
  case providerDown, providerToken, providerExpired, providerUnknown, providerUnverified
  case providerEmail, providerTaken, providerLinked, providerNotLinked, providerOnly, providerStale
  case providerUnconfirmed
  case closed
}

/// The keys `rejected.*`: messages about trading, which are part of the trade page's first load.
enum TradingMessage: String, CaseIterable, Sendable {
  // The rules of a market
  case priceStep, amount, marketAmount, total, zero, price, visible, visibleLarge, trail, precision
  case selfTrade, peg, combination, pair, unsupported, market, halted
  case auction, auctionFull, auctionSelfTrade
  // The limits of an account
  case orders, stops, icebergs, lists, amendments, position, assetLimit, balance, account, level
  // The state of the book or the order
  case postOnly, trigger, duplicate, liquidity, closed, noOrders, noOrder, ids, restricted
  case increase, unchanged, pendingLeg
  // The request
  case requestRate, orderRate, busy, capacity, expired, clock, secret, key, permission, reload
  case value, period, archive, version, failure
}
