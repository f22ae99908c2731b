// FundsRejection: withdrawal and address errors, shared by the web page and the API.
//
// The codes are those that Binance clients expect.
// Not here: the rules (Engine/Funds), parameter errors (APIError).

import Market
import Schema
import Support

/// An error with its Binance code, page code, message and identity.
public struct FundsRejection: Error, Hashable, Sendable {
  /// Binance's error code.
  package var code: Int
  /// The error code used by the web page.
  package var name: String
  var message: String
  var identity: ErrorIdentity

  private init(_ code: Int, _ name: String, _ message: String, _ identity: ErrorIdentity) {
    self.code = code
    self.name = name
    self.message = message
    self.identity = identity
  }

  /// The HTTP status: 400 if a different amount or address might succeed, otherwise 409.
  package var status: Int { name == "amount" || name == "input" ? 400 : 409 }

  package var error: APIError {
    var identity = identity
    if identity.field == "tag" { identity.field = "addressTag" }
    return APIError(400, code, message).because(identity)
  }
}

// Withdrawals.
extension FundsRejection {
  /// Explains a rejected withdrawal. Fails if the rejection is unrelated to funds.
  package init?(_ rejection: Rejection, of pay: PayOut, _ model: ReadModel, at time: Int64) throws {
    guard let asset = model.catalog.asset(pay.asset) else { return nil }
    let network = model.catalog.network(pay.asset, pay.network)
    switch rejection {
    case .networkClosed, .featureRefused:
      // An open network is closed to a customer whose verification level has no allowance.
      let isLevel = rejection == .networkClosed && network?.takesWithdrawals == true
      self = .withdrawalsClosed(asset, pay.network, isLevel: isLevel)
    case .notMainAccount: self = .subAccount
    case .userStateRefused: self = .withdrawalsDisabled
    case .factorMissing: self = .factorMissing
    case .withdrawalsHeld:
      self = .held(until: model.catalog.directory.user(owning: pay.account)?.heldUntil ?? time)
    case .invalidDefinition where network?.rejectsAsZero(pay.address) == true:
      self = .noAddress(pay.network)
    case .payeeUnknown: self = .payeeUnknown
    case .payeeTooNew:
      let payee = try model.payees(pay.account).first { $0.matches(pay) }
      self = .payeeTooNew(usableFrom: payee?.usableFrom ?? time)
    case .withdrawalSize: self = .size(asset, network ?? Network(asset: asset.id, name: ""))
    case .withdrawalStep: self = .step(asset, network?.step ?? 1)
    case .allowanceExceeded:
      self = .allowance(
        asset, try WithdrawalLimits(of: pay.account, model, at: time).left(pay.asset))
    case .insufficientBalance: self = .balance
    case .withdrawalsOpen: self = .tooManyOpen
    case .fundsIDReused: self = .idReused
    default: return nil
    }
  }

  static let subAccount = FundsRejection(
    -4006, "account", "Withdraw from the main account.", .init(.withdrawalAccount))
  static let withdrawalsDisabled = FundsRejection(
    -4015, "state", "Withdrawals are currently disabled for this account.",
    .init(.withdrawalsDisabled))
  static let factorMissing = FundsRejection(
    -4013, "factor", "Enable two-factor authentication first.", .init(.factor))
  static let payeeUnknown = FundsRejection(
    -4035, "payee", "Add this address to your address book first.", .init(.payeeUnknown))
  static let balance = FundsRejection(
    -4026, "balance", "Your available balance is too low.", .init(.balance, field: "amount"))
  static let tooManyOpen = FundsRejection(
    -4005, "open",
    "You have too many open withdrawals, or too many were cancelled today. "
      + "Wait for one to complete, or until midnight UTC.",
    .init(.withdrawalsOpen))
  static let idReused = FundsRejection(
    -4032, "taken", "Another withdrawal has this id.", .init(.withdrawalID))
  package static let unknownCoin = FundsRejection(
    -4018, "unknown", "There is no such coin.", .init(.unknownAsset, field: "coin"))

  static func withdrawalsClosed(_ asset: AssetInfo, _ network: String, isLevel: Bool)
    -> FundsRejection
  {
    FundsRejection(
      -4019, "closed", "Withdrawals of \(asset.name) on \(network) are closed.",
      .init(
        isLevel ? .withdrawalsLevel : .withdrawalsClosed, ["asset": asset.name, "network": network])
    )
  }

  static func held(until time: Int64) -> FundsRejection {
    FundsRejection(
      -4016, "held",
      "Withdrawals are on hold until \(moment(time)), because login details were changed.",
      .init(.withdrawalsHeld, ["time": moment(time)]))
  }

  static func payeeTooNew(usableFrom time: Int64) -> FundsRejection {
    FundsRejection(
      -4036, "early", "This address can be used from \(moment(time)).",
      .init(.payeeEarly, ["time": moment(time)]))
  }

  static func allowance(_ asset: AssetInfo, _ units: Int64) -> FundsRejection {
    let left = amount(units, asset)
    return FundsRejection(
      -4023, "allowance", "\(left) \(asset.name) can be withdrawn now.",
      .init(.allowance, ["amount": left, "asset": asset.name], field: "amount"))
  }

  static func step(_ asset: AssetInfo, _ units: Int64) -> FundsRejection {
    let step = amount(units, asset)
    return FundsRejection(
      -4021, "amount", "The amount must be a multiple of \(step).",
      .init(.amountStep, ["amount": step], field: "amount"))
  }

  static func size(_ asset: AssetInfo, _ network: Network) -> FundsRejection {
    let least = amount(network.withdrawalMin, asset)
    guard network.withdrawalMax < Amounts.amountMax else {
      return FundsRejection(
        -4022, "amount", "The amount must be \(least) or more.",
        .init(.amountMin, ["amount": least], field: "amount"))
    }
    let most = amount(network.withdrawalMax, asset)
    return FundsRejection(
      -4022, "amount", "The amount must be between \(least) and \(most).",
      .init(.amountRange, ["amount": least, "maximum": most], field: "amount"))
  }

  /// Formats a time as `2026-11-21 09:12 UTC`, rounding up to the minute.
  static func moment(_ time: Int64) -> String {
    CivilTime.text(time + 59_999_999).dropLast(3) + " UTC"
  }

  /// Formats an amount without trailing zeros.
  package static func amount(_ units: Int64, _ asset: AssetInfo) -> String {
    var text = Decimal.text(units, scale: Int(asset.scale), decimals: Int(asset.scale))
    while text.contains("."), text.last == "0" || text.last == "." {
      let isPoint = text.removeLast() == "."
      if isPoint { break }
    }
    return text
  }
}

// Addresses.
extension FundsRejection {
  static let noDepositAddress = FundsRejection(
    -4042, "closed", "No deposit address is available. Try again later.", .init(.depositAddress))
  package static let awaitsApproval = FundsRejection(
    -4042, "pending", "You can deposit once the exchange has approved your account.",
    .init(.depositPending))
  package static let accountInactive = FundsRejection(
    -4042, "closed", "A locked or closed account gets no deposit address. Contact support.",
    .init(.depositLocked))
  static let noIBAN = FundsRejection(
    -4007, "input", "This is not a valid IBAN. Check it for a typo.",
    .init(.payeeIBAN, field: "address"))
  package static let holderMissing = FundsRejection(
    -4007, "input", "Enter the name of the account holder.", .init(.payeeHolder, field: "holder"))
  package static let known = FundsRejection(
    -4007, "taken", "This address is already in your address book.",
    .init(.payeeKnown, field: "address"))

  package static func depositLevel(_ level: UInt8) -> FundsRejection {
    FundsRejection(
      -4042, "level",
      "Deposits need verification level \(level). Verify your identity on the exchange's website.",
      .init(.depositLevel, ["level": String(level)]))
  }

  package static func depositsClosed(_ asset: AssetInfo, _ network: String) -> FundsRejection {
    FundsRejection(
      -4042, "closed", "Deposits of \(asset.name) on \(network) are closed.",
      .init(.depositsClosed, ["asset": asset.name, "network": network]))
  }

  static func noAddress(_ network: String) -> FundsRejection {
    FundsRejection(
      -4007, "input", "This is not a valid address on \(network).",
      .init(.payeeAddress, ["network": network], field: "address"))
  }
  static func noTag(_ network: String) -> FundsRejection {
    FundsRejection(
      -4008, "input", "This is not a valid tag on \(network).",
      .init(.payeeTag, ["network": network], field: "tag"))
  }
  static func tagMissing(_ network: String) -> FundsRejection {
    FundsRejection(
      -4008, "input", "Withdrawals on \(network) require a tag.",
      .init(.tagMissing, ["network": network], field: "tag"))
  }
  static func tagNotAllowed(_ network: String) -> FundsRejection {
    FundsRejection(
      -4106, "input", "Withdrawals on \(network) do not use a tag.",
      .init(.tagUnused, ["network": network], field: "tag"))
  }
}

extension Payee {
  /// Whether the withdrawal goes to this address.
  func matches(_ pay: PayOut) -> Bool {
    (network, Network.caseless(address), tag) == (
      pay.network, Network.caseless(pay.address), pay.tag
    )
  }
}
