// FundsRejection: withdrawal and address errors, shared by the web page and the API.
//
// The codes are those that Binance clients expect.
// Not here: the rules (Engine/Funds), parameter errors (APIError).

import Market
import Schema
import Support

/// An error with its Binance code, page code and message.
public struct FundsRejection: Error, Hashable, Sendable {
  /// Binance's error code.
  package var code: Int
  /// The error code used by the web page.
  package var name: String
  var message: String

  private init(_ code: Int, _ name: String, _ message: String) {
    self.code = code
    self.name = name
    self.message = message
  }

  /// The HTTP status: 400 if a different amount or address might succeed, otherwise 409.
  package var status: Int { name == "amount" || name == "input" ? 400 : 409 }

  package var error: APIError { APIError(400, code, message) }
}

// Withdrawals.
extension FundsRejection {
  /// Explains a rejected withdrawal. Fails if the rejection is unrelated to funds.
  package init?(_ rejection: Rejection, of pay: PayOut, _ model: ReadModel, at time: Int64) throws {
    guard let asset = model.catalog.asset(pay.asset) else { return nil }
    switch rejection {
    case .networkClosed, .featureRefused:
      self.init(-4019, "closed", "Withdrawals of \(asset.name) on \(pay.network) are closed.")
    case .notMainAccount: self.init(-4006, "account", "Withdraw from the main account.")
    case .personStateRefused:
      self.init(-4015, "state", "Withdrawals are currently disabled for this account.")
    case .factorMissing: self.init(-4013, "factor", "Enable two-factor authentication first.")
    case .withdrawalsHeld:
      let owner = model.catalog.directory.user(owning: pay.account)
      self.init(
        -4016, "held",
        "Withdrawals are on hold until \(Self.moment(owner?.heldUntil ?? time)), because login details were changed."
      )
    case .payeeUnknown:
      self.init(-4035, "payee", "Add this address to your address book first.")
    case .payeeTooNew:
      let payee = try model.payees(pay.account).first { $0.matches(pay) }
      self.init(
        -4036, "early",
        "This address can be used from \(Self.moment(payee?.usableFrom ?? time)).")
    case .withdrawalSize, .withdrawalStep:
      self.init(rejection, asset, model.catalog.network(pay.asset, pay.network))
    case .allowanceExceeded:
      let left = try WithdrawalLimits(of: pay.account, model, at: time).left(pay.asset)
      self.init(
        -4023, "allowance", "\(Self.amount(left, asset)) \(asset.name) can be withdrawn now.")
    case .insufficientBalance: self.init(-4026, "balance", "Your available balance is too low.")
    case .withdrawalsOpen:
      self.init(-4005, "open", "You have too many open withdrawals. Wait for one to complete.")
    case .fundsIDReused: self = .idReused
    default: return nil
    }
  }

  static let idReused = FundsRejection(-4032, "taken", "Another withdrawal has this id.")

  private init(_ rejection: Rejection, _ asset: AssetInfo, _ network: Network?) {
    let network = network ?? Network(asset: asset.id, name: "")
    guard rejection == .withdrawalSize else {
      self.init(
        -4021, "amount", "The amount must be a multiple of \(Self.amount(network.step, asset)).")
      return
    }
    let least = Self.amount(network.withdrawalMin, asset)
    self.init(
      -4022, "amount",
      network.withdrawalMax >= Amounts.amountMax
        ? "The amount must be \(least) or more."
        : "The amount must be between \(least) and \(Self.amount(network.withdrawalMax, asset)).")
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
    -4042, "closed", "No deposit address is available. Try again later.")
  package static let awaitsApproval = FundsRejection(
    -4042, "pending", "You can deposit once the exchange has approved your account.")
  package static let accountInactive = FundsRejection(
    -4042, "closed", "A locked or closed account gets no deposit address. Contact support.")
  package static let known = FundsRejection(
    -4007, "taken", "This address is already in your address book.")

  package static func depositsClosed(_ asset: AssetInfo, _ network: String) -> FundsRejection {
    FundsRejection(-4042, "closed", "Deposits of \(asset.name) on \(network) are closed.")
  }

  static func noAddress(_ network: String) -> FundsRejection {
    FundsRejection(-4007, "input", "This is not a valid address on \(network).")
  }
  static func noTag(_ network: String) -> FundsRejection {
    FundsRejection(-4008, "input", "This is not a valid tag on \(network).")
  }
  static func tagMissing(_ network: String) -> FundsRejection {
    FundsRejection(-4008, "input", "Withdrawals on \(network) require a tag.")
  }
  static func tagNotAllowed(_ network: String) -> FundsRejection {
    FundsRejection(-4106, "input", "Withdrawals on \(network) do not use a tag.")
  }
}

extension Payee {
  /// Whether the withdrawal goes to this address.
  func matches(_ pay: PayOut) -> Bool {
    (network, address, tag) == (pay.network, pay.address, pay.tag)
  }
}
