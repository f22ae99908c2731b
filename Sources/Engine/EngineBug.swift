// EngineBug: deliberate faults of the engine, each of which a test must find.
//
// Not here: how they are planted (Planted), who finds them (Tests/EngineTests).

/// Bugs that a test plants to see that its checks catch them. Never set outside tests.
package enum EngineBug: UInt8, Sendable, CaseIterable {
  /// The next order on the symbol `plantedSymbol` finds the engine's state broken.
  case fault
  /// The next order that enters the market on `plantedSymbol` later than its command does so.
  case activationFault
  /// A fault like `fault`, after which the symbol is not halted.
  case faultUnhalted
  /// A buyer's fee is taken, and given to nobody.
  case feeLost
  /// A partial fill of a resting BUY order releases one unit less than it should.
  case holdKept
  /// A cancelled order keeps what it held.
  case cancelKeepsHold
  /// Trade ids advance by two.
  case tradeIDSkips
  /// Fills do not lower the counts of unfilled orders.
  case countsNotLowered
  /// A MARKET BUY by quote quantity may take one step more than it pays for.
  case overspends
  /// A withdrawal that failed is posted as if it had arrived.
  case failedIsPosted
  /// A withdrawal that is moved on without a note loses the one that it had.
  case noteErased
  /// A deposit's id is not kept.
  case depositForgotten
  /// FOK orders take what there is.
  case fokPartial
  /// Orders are taken in CANCEL_ONLY.
  case statusIgnored
  /// The price band is not looked at when a taker trades.
  case rangeIgnored
  /// An order that took at a better price than its limit locks one unit more than its rest needs.
  case improvementKept
  /// An amended order goes to the end of its queue.
  case amendLosesPlace
  /// A cancel-replace goes on after its cancel failed, whatever its mode.
  case replaceGoesOn
  /// An all-or-nothing replace cancels the old order without checking the new one.
  case replaceUnchecked
  /// Pending legs are placed although the first leg was not filled.
  case pendingAnyway
  /// A stop fires only beyond its price.
  case stopLate
  /// Self-trade prevention is left out for LIMIT orders.
  case selfTradeAllowed
  /// Deposits may exceed what can be issued.
  case issueUnbounded
  /// An iceberg's next slice is all that is left of it.
  case sliceWhole
  /// A transfer arrives at the fee account.
  case transferAstray
  /// Levels that become empty are not told.
  case levelUntold
  /// Orders with a strategy id do not rest.
  case strategyMatters
  /// Withdrawals by the operator may take more than there is.
  case overdraft
  /// Sizes off the grid are taken.
  case stepIgnored
  /// LIMIT orders that rest do not look at the other side before.
  case bookCrossed
  /// A cancel is told twice.
  case toldTwice
  /// An order that was executed in part cannot be cancelled.
  case cancelRefused
  /// A trailing order's extreme follows the price back until it is met.
  case trailingBack
  /// Orders that are met together take their activations from the last to the first.
  case activationsReversed
  /// A closed order's slot is not used again.
  case slotLeaked
  /// Counters of symbols are not stored.
  case counterStale
  /// An amendment of an order that will trade at any price is not checked against NOTIONAL.
  case amendUnchecked
  /// A client id that an open order has is taken again.
  case openIDTaken
  /// The discount is taken off tax and special commission too.
  case discountOnTax
  /// What free money of the discount asset a taker's own order needs is taken from it.
  case discountPromised
  /// A commission in the discount asset is told and not taken.
  case discountUntaken
  /// A commission that is converted over a third asset is not converted into it first.
  case discountUnbridged
  /// A price that is older than a day says what the discount asset is worth.
  case discountStale
  /// A key goes on after its end.
  case keyOutlivesEnd
  /// A countdown that ran out cancels only what its account has open on one symbol.
  case countdownSpares

  /// Sessions go on where they should end.
  case sessionSurvives
  /// The code of a time step can be used again.
  case stepReused
  /// What proved a command is not used up.
  case proofKept
  /// Records of the trail advance by two.
  case recordSkips
  /// Operators may do everything, whatever their roles.
  case rolesIgnored
  /// Who has tried too often need not wait.
  case waitIgnored
  /// What takes more people runs at once.
  case approvalAlone
  /// Who has agreed, or proposed, can agree again.
  case approvalTwice
  /// Locked accounts place orders.
  case lockIgnored

  /// Customers withdraw while their login details are fresh.
  case holdIgnored
  /// An address can be used as soon as it is entered.
  case payeeAtOnce
  /// What was withdrawn before does not count in the allowance.
  case hoursForgotten
  /// A deposit's id is not kept, so it is credited with each report.
  case creditTwice
}
