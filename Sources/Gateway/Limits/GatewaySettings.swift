// GatewaySettings: the gateway's configurable limits.
//
// Not here: account limits, which are replicated (Engine's OrderLimits).

/// The settings of one node's client API.
public struct GatewaySettings: Sendable {
  /// Request weight an address may use per calendar minute (Binance: 6000).
  public var weightPerMinute: Int
  /// Requests an address may send per five calendar minutes (Binance: 300,000).
  public var rawRequestsPer5Minutes: Int
  /// WebSockets an address may open per five calendar minutes (Binance: 300).
  public var socketsPer5Minutes = 300
  /// Messages a client of market streams may send per second (Binance: 5).
  public var messagesPerSecond = 5
  /// The maximum number of tracked addresses. The least recently seen are evicted first.
  public var addressesMax: Int
  /// The number of 429 responses in one minute that triggers a ban (418).
  public var strikesUntilBan: Int
  /// The duration of the first ban in milliseconds. It doubles with each further ban (Binance: 2 minutes to 3 days).
  public var firstBanMilliseconds: Int64
  public var longestBanMilliseconds: Int64
  /// Whether users may log in on this port.
  public var login = LoginAccess.refused
  /// The exchange's public URL, if configured.
  public var publicURL: PublicURL?
  /// The names under which customers see networks.
  public var networkNames = NetworkNames()
  /// The site to which customers' passkeys belong; `nil` if they cannot use any.
  public var relyingParty: RelyingParty?
  public var translations = Translations()

  public init(
    weightPerMinute: Int = 6000, rawRequestsPer5Minutes: Int = 300_000, addressesMax: Int = 10_000,
    strikesUntilBan: Int = 100, firstBanMilliseconds: Int64 = 120_000,
    longestBanMilliseconds: Int64 = 259_200_000
  ) {
    precondition(weightPerMinute > 0 && rawRequestsPer5Minutes > 0 && addressesMax > 0)
    precondition(strikesUntilBan > 0 && firstBanMilliseconds > 0)
    self.weightPerMinute = weightPerMinute
    self.rawRequestsPer5Minutes = rawRequestsPer5Minutes
    self.addressesMax = addressesMax
    self.strikesUntilBan = strikesUntilBan
    self.firstBanMilliseconds = firstBanMilliseconds
    self.longestBanMilliseconds = longestBanMilliseconds
  }
}

extension GatewaySettings {
  /// The limits for attempts at passwords, codes and links: ten per minute per address. A higher
  /// weight limit raises this too, since it suggests that many users share an address.
  public var loginAttempts: GatewaySettings {
    GatewaySettings(weightPerMinute: max(10, weightPerMinute / 600), strikesUntilBan: .max)
  }
}
