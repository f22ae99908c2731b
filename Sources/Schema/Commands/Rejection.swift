// Rejection: the reasons for which `apply` rejects a command. A rejected command changes nothing,
// except that `engineFault` halts the symbol.
//
// Raw values are stored in outcomes and replicated: add new ones, but never renumber.
// Not here: Binance's error codes and messages (Gateway/Errors).

/// The reason a command was rejected.
public enum Rejection: UInt16, Error, Sendable, CaseIterable {
  // Requests
  case timestampAhead = 1
  case deadlinePassed = 2
  case keyUnknown = 3
  case keyRevoked = 4
  case permissionMissing = 5
  case tooManyOrders10Seconds = 6
  case tooManyOrdersDay = 7
  /// A countdown or a mass cancel took effect while the request was waiting.
  case overtakenByCancel = 267
  /// The account has its maximum number of waiting requests.
  case tooManyWaitingRequests = 268
  /// An earlier item of the batch has triggered stops that have not finished, and must trade first.
  case stopsUnfinished = 270

  // Orders
  case symbolUnknown = 20
  case marketClosed = 21
  /// Rounding would take more than 0.2 % of the value of an iceberg's slice.
  case icebergSliceTooSmall = 271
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
  /// The order's parameters are incompatible with each other.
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

  // Rules and feature switches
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
  /// An operator has disabled this kind of order or funds movement.
  case featureRefused = 153

  // Auctions and delistings
  /// A call accepts only orders that can wait for its end, and none with a peg.
  case auctionOrderRefused = 260
  /// The call, or the account's share of it, has its maximum number of orders.
  case auctionFull = 261
  /// The order would cross one of its own account or trade group in a call.
  case auctionSelfTrade = 262
  /// Orders are waiting for a call, so only an auction can reopen the market.
  case auctionRequired = 263
  /// A call cannot be planned for an open market, or the call to end is not running.
  case marketStateRefused = 264
  /// A delisting is still expiring the symbol's orders.
  case delistingUnfinished = 265
  /// An auction is still executing its trades.
  case auctionUnfinished = 269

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

  /// The command needs a newer behaviour version, or requests a version that cannot be set.
  case behaviourRefused = 154

  // Withdrawals
  case withdrawalUnknown = 160
  /// The withdrawal's current state does not allow this transition.
  case withdrawalStateRefused = 161

  // Users
  /// The value was encrypted with a cluster secret that is no longer current.
  case secretOutdated = 168
  case userUnknown = 170
  /// The login name is taken, or the account already has an owner.
  case userExists = 171
  /// The user's current state does not allow this action.
  case userStateRefused = 172
  /// The owner's verification level is below `IdentityChecks.tradeLevel`.
  case verificationMissing = 266
  /// The user's credentials changed after they were verified for this command.
  case proofOutdated = 173
  /// The authenticator or recovery code was already used, is older than the last accepted code, or
  /// is too far in the future.
  case proofUsed = 174
  /// The command requires a fresh authenticator code.
  case proofMissing = 175
  /// The sender's roles do not permit the command.
  case roleMissing = 176
  case sessionUnknown = 177
  /// The proposal does not exist, was already decided or has expired.
  case proposalUnknown = 178
  /// The state that the proposal would replace has changed since it was proposed.
  case proposalOutdated = 179
  /// The retention period for the closed user's data has not elapsed.
  case userKept = 169
  /// The admin token issued this invitation, and its delay has not passed (`User.heldUntil`).
  case invitationDelayed = 200

  // Customer funds
  /// The network is unavailable for this operation, or the customer's verification level allows no
  /// withdrawals of the asset.
  case networkClosed = 180
  /// The operation is not available to sub-accounts.
  case notMainAccount = 181
  /// The customer has no second factor.
  case factorMissing = 182
  /// Withdrawals are on hold after a recent credential change (`User.heldUntil`).
  case withdrawalsHeld = 183
  /// The address is not in the account's address book.
  case payeeUnknown = 184
  case payeeTooNew = 185
  case withdrawalSize = 186
  case withdrawalStep = 187
  /// The withdrawal would exceed the 24-hour withdrawal limit.
  case allowanceExceeded = 188
  /// The account already has `Withdrawal.openMax` open withdrawals.
  case withdrawalsOpen = 189
  case payeesFull = 190
  case payeeExists = 191
  /// The network has no unused deposit addresses left.
  case addressesOut = 192
  /// The deposit address is not assigned to an account.
  case addressUnknown = 193
  /// The report conflicts with an earlier report of the same deposit.
  case depositDiffers = 194
  /// The deposit was credited, but is now reported as dropped or changed. An operator must resolve
  /// it.
  case depositCredited = 195
  /// No reversal is recorded for this deposit.
  case reversalUnknown = 220
  /// Another connector has claimed the withdrawal.
  case claimedByOther = 196
  /// The connector's token is not valid on this network (`ConnectorBinding`).
  case networkForbidden = 245
  /// The transaction was never reported for this withdrawal.
  case transactionUnknown = 246
  /// No pending deposit has this id.
  case depositUnknown = 247
  /// The review state of the deposit or withdrawal does not allow this.
  case reviewRefused = 248
  /// A connector has reported the transaction that an operator wants to book by hand.
  case depositReported = 249
  case walletUnknown = 250
  /// The address is assigned, shared or unknown, so it cannot be retired.
  case addressNotUnused = 251
  /// The corrections of a record would exceed its amount.
  case correctionExceeds = 303
  /// An open proposal has the same correction under another id.
  case correctionProposed = 304
  /// The connector that has sent the withdrawal has reported another outcome, or none yet.
  case contradictsConnector = 305

  // Books
  /// The unassigned item, booking in transit or debt does not exist.
  case notInBooks = 306
  /// The books have changed since the command was prepared.
  case booksChanged = 307
  /// Another job of the bank account is running.
  case bankBusy = 308
  /// The transaction is an unassigned item, which must be settled instead.
  case listedAsUnassigned = 309
  /// Only a batch sends a payout to a bank, and only a statement confirms it.
  case paidInBatch = 310
  /// Only a statement can debit this asset.
  case debitedByStatement = 311
  /// The transfer does not fit its `Destination`.
  case destinationRefused = 312
  case unassignedItemsFull = 313

  // Fixed limits. Below `Behaviour.boundedWork`, all are reported as `limitReached`.
  case accountsFull = 280
  case apiKeysFull = 281
  case usersFull = 282
  case sessionsFull = 283
  case assetsFull = 284
  case symbolsFull = 285
  case openOrdersFull = 286
  case waitingRequestsFull = 287
  case countdownsFull = 288
  case commissionsFull = 289
  case proposalsFull = 290
  case networksFull = 291
  case movementsFull = 292
  case openWithdrawalsFull = 293
  case reversalsFull = 294
  case connectorsFull = 295
  case walletsFull = 296
  case pendingDepositsFull = 297
  case unusedAddressesFull = 298
  case findingsFull = 299

  // Restores
  /// A restored exchange keeps customers out until an operator opens it.
  case exchangeClosed = 300
  /// The command must wait for an open step of a restore (`RestoreSteps`).
  case restoreUnconfirmed = 301
  /// Another excustody process serves the network.
  case leaseHeld = 302

  // Faults
  /// The engine detected inconsistent state. The command was not applied and its symbol is halted.
  case engineFault = 99
}
