// Rejection: every reason for which `apply` refuses a command. A refusal is a value, and changes
// nothing.
//
// Raw values are replicated (they stand in recorded outcomes): never renumber, only add.
// Not here: Binance's codes and messages for them (Gateway/Binance/Frame/ErrorCode).

/// Why a command was refused.
public enum Rejection: UInt16, Error, Sendable, CaseIterable {
  // Requests
  case timestampAhead = 1
  case deadlinePassed = 2
  case keyUnknown = 3
  case keyRevoked = 4
  case permissionMissing = 5
  case tooManyOrders10Seconds = 6
  case tooManyOrdersDay = 7

  // Orders
  case symbolUnknown = 20
  case marketClosed = 21
  case orderTypeNotSupported = 22
  case filterPrice = 23
  case filterLotSize = 24
  case filterMarketLotSize = 25
  case filterNotional = 26
  case filterMaxOpenOrders = 27
  case priceTimesQuantityZero = 28
  case insufficientBalance = 29
  case duplicateClientOrderID = 30
  case wouldTakeImmediately = 31
  case selfTradePreventionNotAllowed = 32
  case liquidityBelowLotSize = 33
  case liquidityBelowMarketLotSize = 34
  case quantityTooLarge = 35

  case wouldTriggerImmediately = 100
  case icebergExceedsQuantity = 101
  /// Terms that cannot stand together.
  case combinationNotSupported = 102
  case pegNotAllowed = 103
  case pegPriceNotAllowed = 104
  case liquidityTooLowForPeg = 105

  // Lists
  case pricesNotRelated = 110
  case duplicateListID = 111
  case listUnknown = 112

  // Amendments
  case amendIncreases = 120
  case amendChangesNothing = 121
  case amendPendingProceeds = 122
  case filterMaxAmendments = 123

  // Rules and switches
  case filterPercentPrice = 140
  case filterPercentPriceBySide = 141
  case filterIcebergParts = 142
  case filterMaxAlgoOrders = 143
  case filterMaxIcebergOrders = 144
  case filterMaxOrderLists = 145
  case filterMaxPosition = 146
  case filterTrailingDelta = 147
  case filterExchangeMaxOrders = 148
  case filterExchangeMaxAlgoOrders = 149
  case filterExchangeMaxIcebergOrders = 150
  case filterExchangeMaxOrderLists = 151
  case filterMaxAsset = 152
  /// The operator switched this kind of order or movement off.
  case featureRefused = 153

  // Cancels
  case orderUnknown = 50
  case cancelIDsDisagree = 51
  case cancelRestricted = 52
  case noOpenOrders = 53

  // Administration
  case accountUnknown = 70
  case accountExists = 71
  case apiKeyExists = 72
  case assetUnknown = 73
  case assetExists = 74
  case symbolExists = 75
  case invalidDefinition = 76
  case fundsIDReused = 77
  case amountInvalid = 78
  case permissionsExceedAccount = 79
  case genesisRepeated = 80
  case limitReached = 81

  /// The exchange is not at the behaviour version that the command needs, or cannot go to the version that
  /// it names.
  case levelRefused = 154

  // Withdrawals
  case withdrawalUnknown = 160
  /// From the state that it is in, it cannot go there.
  case withdrawalStateRefused = 161

  // People
  /// It was sealed under another secret of the cluster than the one in force by now.
  case secretOutdated = 168
  case personUnknown = 170
  /// The login name belongs to somebody, or the account has a person.
  case personExists = 171
  /// From the state that the person is in, that cannot be done.
  case personStateRefused = 172
  /// The login details have changed since the proof was made.
  case proofOutdated = 173
  /// The code was used before, or an older one than the last.
  case proofUsed = 174
  /// It takes a fresh code.
  case proofMissing = 175
  /// The actor's roles do not allow it.
  case roleMissing = 176
  case sessionUnknown = 177
  /// It was decided, or has ended.
  case proposalUnknown = 178
  /// What it puts something else in the place of has changed since.
  case proposalOutdated = 179
  /// The time is not over for which data is kept about who has left.
  case personKept = 169
  /// The admin token issued this invitation, and its delay has not passed (`Person.heldUntil`).
  case invitationDelayed = 200

  // Money of customers
  /// The network takes none at present, or nothing is allowed of the asset at the customer's level.
  case networkClosed = 180
  /// It stands under another account.
  case notMainAccount = 181
  /// The customer has no second factor.
  case factorMissing = 182
  /// Login details have changed lately (`Person.heldUntil`).
  case withdrawalsHeld = 183
  /// The address is not in the account's book.
  case payeeUnknown = 184
  case payeeTooNew = 185
  case withdrawalSize = 186
  case withdrawalStep = 187
  /// More than may leave within 24 hours.
  case allowanceExceeded = 188
  /// `Withdrawal.openMax` are open.
  case withdrawalsOpen = 189
  case payeesFull = 190
  case payeeExists = 191
  /// The network's stock of addresses is empty.
  case addressesOut = 192
  /// The address is nobody's.
  case addressUnknown = 193
  /// Other contents were reported of this deposit.
  case depositDiffers = 194
  /// It was credited, and the chain says now that it is gone, or another one: people decide.
  case depositCredited = 195
  /// No reversal is recorded for this deposit.
  case reversalUnknown = 220
  /// Another connector has claimed the withdrawal.
  case claimedByOther = 196

  // Faults
  /// The engine found its own state broken; the command was undone, its symbol halted.
  case engineFault = 99
}
