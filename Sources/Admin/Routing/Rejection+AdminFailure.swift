// Rejection+AdminFailure: the admin API's status and message for each engine rejection.
//
// Invariant: the switch has no default, so a new rejection does not compile without a message.
// Not here: errors that depend on the caller or the route (AdminContext+Commands).

import Schema

extension Rejection {
  /// The error that an operator or a service gets for this rejection.
  var adminFailure: AdminFailure {
    switch self {
    case .accountUnknown: AdminFailure(404, "no such account")
    case .assetUnknown: AdminFailure(404, "no such asset")
    case .symbolUnknown: AdminFailure(404, "no such symbol")
    case .keyUnknown: AdminFailure(404, "no such key")
    case .accountExists: AdminFailure(409, "an account with this name already exists")
    case .apiKeyExists: AdminFailure(409, "this API key already exists")
    case .assetExists: AdminFailure(409, "the asset already exists with a different scale")
    case .symbolExists: AdminFailure(409, "the symbol already exists")
    case .fundsIDReused:
      AdminFailure(409, "the id was already used for a different request; use a new id")
    case .insufficientBalance: AdminFailure(409, "the account's free balance is insufficient")
    case .limitReached:
      AdminFailure(409, "the exchange already has the maximum number of records of this kind")
    case .accountsFull, .apiKeysFull, .usersFull, .sessionsFull, .assetsFull, .symbolsFull,
      .openOrdersFull, .waitingRequestsFull, .countdownsFull, .commissionsFull, .proposalsFull,
      .networksFull, .movementsFull, .openWithdrawalsFull, .reversalsFull, .connectorsFull,
      .walletsFull, .pendingDepositsFull, .unusedAddressesFull, .findingsFull, .unassignedItemsFull:
      AdminFailure(409, "the exchange has reached \(limitText); see 'Limits' in the manual")
    case .invalidDefinition:
      AdminFailure(400, "a value in the request is outside its allowed range")
    case .amountInvalid:
      AdminFailure(400, "the amount exceeds the asset's remaining capacity; see 'exctl asset list'")
    case .permissionsExceedAccount:
      AdminFailure(400, "a key cannot have permissions that its account lacks")
    case .withdrawalUnknown: AdminFailure(404, "no such withdrawal")
    case .withdrawalStateRefused:
      AdminFailure(409, "the withdrawal's current state does not allow this change")
    case .behaviourRefused:
      AdminFailure(
        409, "the behaviour version can only be raised, up to the newest that this binary supports")
    case .featureRefused: AdminFailure(409, "this feature is disabled")
    case .userUnknown: AdminFailure(404, "no such user")
    case .userExists:
      AdminFailure(409, "this name is already in use, or the account already has an owner")
    case .userStateRefused: AdminFailure(409, "the user's current state does not allow this")
    case .userKept:
      AdminFailure(
        409, "the user's retention period has not ended; see keepDays in 'exctl people policy'")
    case .secretOutdated:
      AdminFailure(409, "the cluster secret changed during this request; retry it")
    case .proofMissing: AdminFailure(401, "enter your authenticator code", code: "code")
    case .proofOutdated: AdminFailure(409, "your login details have changed: log in again")
    case .proofUsed:
      AdminFailure(409, "this code was already used: wait for the next one", code: "used")
    case .roleMissing: AdminFailure(403, "your roles do not allow this", code: "role")
    case .proposalUnknown:
      AdminFailure(404, "no such proposal: it was already decided or has expired")
    case .proposalOutdated:
      AdminFailure(
        409,
        "the affected settings or credentials changed after the proposal; reject it and propose again"
      )
    case .sessionUnknown:
      AdminFailure(401, "your session has expired or was ended: log in again", code: "login")
    case .networkClosed:
      AdminFailure(409, "the network is closed, or the daily limit is 0 at this verification level")
    case .addressesOut:
      AdminFailure(
        409, "the network has no unused deposit addresses; add some with 'exctl address add'")
    case .addressUnknown: AdminFailure(404, "the address is not assigned to any account")
    case .depositDiffers:
      AdminFailure(409, "this deposit was already reported with different details")
    case .depositCredited:
      AdminFailure(
        409, "this report contradicts a deposit that was credited before; review the deposit")
    case .reversalUnknown:
      AdminFailure(404, "no reversal has this id; 'exctl reversal list' shows the open ones")
    case .claimedByOther: AdminFailure(409, "another connector has claimed the withdrawal")
    case .deadlinePassed: AdminFailure(503, "not executed: the request timed out")
    case .engineFault: AdminFailure(500, "internal engine error; the command was rolled back")
    case .networkForbidden:
      AdminFailure(
        403, "this token is not valid on the network; see 'exctl connector list'", code: "network")
    case .transactionUnknown:
      AdminFailure(
        409, "this transaction was not reported for the withdrawal", code: "transaction")
    case .depositUnknown:
      AdminFailure(404, "no pending deposit has this id; see 'exctl deposit list'")
    case .reviewRefused:
      AdminFailure(
        409,
        "the review state does not allow this: a withdrawal must have been screened, a deposit held, and a deposit to return must stay confirmed until it is paid; see 'exctl deposit list'",
        code: "review")
    case .depositReported:
      AdminFailure(
        409, "this transaction is already reported for the account; see 'exctl deposit list'")
    case .walletUnknown: AdminFailure(404, "no such wallet; see 'exctl connector wallets'")
    case .addressNotUnused:
      AdminFailure(
        409, "an address is assigned, shared or unknown; only unused ones can be retired")
    case .restoreUnconfirmed:
      AdminFailure(
        409,
        "after a restore, no withdrawal is paid or refunded until its network is compared; record a paid one with its "
          + "transaction id, and see 'exctl restore status'",
        code: "restored")
    case .contradictsConnector:
      AdminFailure(
        409,
        "a connector has sent this withdrawal, so it can fail only if that connector's finding says so, and must then not "
          + "be confirmed; see 'exctl connector findings'. If the connector is lost for good, stop it and close its service first",
        code: "connector")
    case .notInBooks:
      AdminFailure(
        404, "no such unassigned item, booking in transit or debt; it may be settled already")
    case .booksChanged:
      AdminFailure(
        409, "the books have changed since this was prepared; check them, and repeat it",
        code: "changed")
    case .bankBusy:
      AdminFailure(
        409, "an import, review or export of this bank account is running; retry shortly",
        code: "busy")
    case .listedAsUnassigned:
      AdminFailure(
        409, "this transaction is listed as unassigned; settle it with 'exctl unassigned'",
        code: "unassigned")
    case .paidInBatch:
      AdminFailure(
        409,
        "a payout to a bank is sent with 'exctl bank export', and confirmed by 'exctl bank import'",
        code: "batch")
    case .debitedByStatement:
      AdminFailure(
        409,
        "only a bank statement debits this asset; import it, and assign the line with 'exctl unassigned'",
        code: "statement")
    case .destinationRefused:
      AdminFailure(
        409,
        "the item's direction, asset, amount or state does not fit this record; see 'exctl unassigned list'",
        code: "destination")
    case .correctionExceeds:
      AdminFailure(409, "the corrections of this record would exceed its amount", code: "exceeds")
    case .correctionProposed:
      AdminFailure(409, "this correction is already proposed; see 'exctl proposal list'")
    case .exchangeClosed:
      AdminFailure(409, "the exchange is closed to customers; see 'exctl restore status'")
    case .leaseHeld: AdminFailure(409, "another excustody serves the network", code: "lease")
    case .auctionRequired:
      AdminFailure(
        409,
        "orders are waiting for an auction; a running one reopens the market by itself, "
          + "otherwise start one with 'exctl symbol auction'"
      )
    case .marketStateRefused:
      AdminFailure(
        409, "an auction can be planned only for a closed market; halt it first, or omit the time")
    case .delistingUnfinished:
      AdminFailure(409, "the delisting is still expiring the market's orders; retry in a moment")
    case .auctionUnfinished:
      AdminFailure(409, "the auction is still executing its trades; retry in a moment")
    case .overtakenByCancel, .tooManyWaitingRequests, .stopsUnfinished:
      AdminFailure(503, "not executed: the market is busy")
    // These concern customers' requests, or a handler words them itself.
    case .timestampAhead, .keyRevoked, .permissionMissing, .tooManyOrders10Seconds,
      .tooManyOrdersDay, .marketClosed, .orderTypeNotSupported, .filterPrice, .filterLotSize,
      .filterMarketLotSize, .filterNotional, .filterMaxOpenOrders, .priceTimesQuantityZero,
      .duplicateClientOrderID, .wouldTakeImmediately, .selfTradePreventionNotAllowed,
      .liquidityBelowLotSize, .liquidityBelowMarketLotSize, .quantityTooLarge,
      .wouldTriggerImmediately, .icebergExceedsQuantity, .combinationNotSupported, .pegNotAllowed,
      .pegPriceNotAllowed, .liquidityTooLowForPeg, .pricesNotRelated, .duplicateListID,
      .listUnknown, .amendIncreases, .amendChangesNothing, .amendPendingProceeds,
      .filterMaxAmendments, .filterPercentPrice, .filterPercentPriceBySide, .filterIcebergParts,
      .filterMaxAlgoOrders, .filterMaxIcebergOrders, .filterMaxOrderLists, .filterMaxPosition,
      .filterTrailingDelta, .filterExchangeMaxOrders, .filterExchangeMaxAlgoOrders,
      .filterExchangeMaxIcebergOrders, .filterExchangeMaxOrderLists, .filterMaxAsset, .orderUnknown,
      .cancelIDsDisagree, .cancelRestricted, .noOpenOrders, .genesisRepeated, .auctionOrderRefused,
      .auctionFull, .auctionSelfTrade, .invitationDelayed, .verificationMissing,
      .notMainAccount, .factorMissing, .withdrawalsHeld, .payeeUnknown, .payeeTooNew,
      .withdrawalSize, .allowanceExceeded, .withdrawalsOpen, .payeesFull,
      .payeeExists, .icebergSliceTooSmall:
      AdminFailure(400, "rejected: \(self)")
    case .withdrawalStep:
      AdminFailure(
        400,
        "the amount and the fee must be multiples of the network's step; see 'exctl network list -o json'"
      )
    }
  }
}
