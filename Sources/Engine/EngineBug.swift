// EngineBug: bugs that tests inject into the engine. Each must be detected by a test.
//
// Not here: the injection mechanism (BugInjector), the tests (Tests/EngineTests).

/// Bugs that tests inject to verify their own checks. Never set outside tests.
package enum EngineBug: UInt8, Sendable, CaseIterable {
  /// The next order on `injectedSymbol` hits an engine fault.
  case fault
  /// The next activation on `injectedSymbol` hits an engine fault.
  case activationFault
  /// Like `fault`, but the symbol is not halted.
  case faultUnhalted
  /// A fee is charged but not credited to the fee account.
  case feeLost
  /// A partial fill of a resting BUY order unlocks one unit less than it should.
  case holdKept
  /// A cancelled order's hold is not released.
  case cancelKeepsHold
  /// Trade ids advance by two.
  case tradeIDSkips
  /// Fills do not lower the counts of unfilled orders.
  case countsNotLowered
  /// A MARKET BUY by quote quantity may take one step more than it pays for.
  case overspends
  /// A failed withdrawal is debited as if it were confirmed.
  case failedIsPosted
  /// A state change without a note erases the withdrawal's note.
  case noteErased
  /// A deposit's id is not recorded.
  case depositForgotten
  /// FOK orders fill partially.
  case fokPartial
  /// Orders are accepted in CANCEL_ONLY.
  case statusIgnored
  /// Matching ignores the execution price range.
  case rangeIgnored
  /// After price improvement, an order locks one unit more than its remainder needs.
  case improvementKept
  /// An amended order goes to the end of its queue.
  case amendLosesPlace
  /// A cancel-replace continues after a failed cancel, regardless of its mode.
  case replaceContinues
  /// An all-or-nothing replace cancels the old order without checking the new one.
  case replaceUnchecked
  /// Pending legs are placed although the first leg was not filled.
  case pendingAnyway
  /// A stop order triggers only beyond its stop price, not at it.
  case stopLate
  /// Self-trade prevention is skipped for LIMIT orders.
  case selfTradeAllowed
  /// Deposits may exceed the maximum supply.
  case issueUnbounded
  /// An iceberg's next slice shows its entire remainder.
  case sliceWhole
  /// A transfer is credited to the fee account.
  case transferMisdirected
  /// No event is emitted for a level that becomes empty.
  case emptyLevelUnreported
  /// Orders with a strategy id do not rest.
  case strategyMatters
  /// Operator withdrawals may overdraw the account.
  case overdraft
  /// Quantities that violate the step size are accepted.
  case stepIgnored
  /// LIMIT orders rest without matching first.
  case bookCrossed
  /// A cancel emits its event twice.
  case cancelReportedTwice
  /// A partially filled order cannot be cancelled.
  case cancelRefused
  /// A trailing order's extreme price also follows adverse moves.
  case trailingBack
  /// Orders that trigger together are activated in reverse order.
  case activationsReversed
  /// A closed order's slot is never reused.
  case slotLeaked
  /// Symbol counters are not stored.
  case counterStale
  /// Amending an order that executes at market skips the NOTIONAL check.
  case amendUnchecked
  /// An open order's client order id is accepted again.
  case openIDTaken
  /// The discount also applies to tax and special commission.
  case discountOnTax
  /// Discounted commission uses funds that the taker's own order needs.
  case discountPromised
  /// Commission in the discount asset is reported but not charged.
  case discountUntaken
  /// Conversion through a third asset skips the first step.
  case discountUnbridged
  /// Prices older than a day are used to convert commission.
  case discountStale
  /// A rebate is reported but not paid.
  case rebateUnpaid
  /// Trades within one main account or trade group count towards its fee tier.
  case ownVolumeCounted
  /// An expired key still works.
  case keyOutlivesEnd
  /// An expired all-symbols countdown cancels orders on only one symbol.
  case countdownSkipsSymbols
  /// The auction price does not minimise the surplus.
  case surplusIgnored
  /// Trades before an auction still count for the reference price.
  case referenceKept
  /// An activated order is checked against the current filters.
  case filtersRechecked
  /// Price levels keep their positions in the index when the tick size changes.
  case ticksKept

  /// Sessions stay open when they should end.
  case sessionSurvives
  /// An authenticator code can be reused.
  case stepReused
  /// The code that authenticated a command is not marked as used.
  case proofKept
  /// Audit record numbers advance by two.
  case recordSkips
  /// Operator roles are not enforced.
  case rolesIgnored
  /// Repeated failed attempts cause no delay.
  case waitIgnored
  /// Commands that need approval run immediately.
  case approvalSkipped
  /// The same operator can approve twice.
  case approvalTwice
  /// Locked accounts can place orders.
  case lockIgnored

  /// The withdrawal hold after a credential change is ignored.
  case holdIgnored
  /// A new payee is usable immediately.
  case payeeWaitIgnored
  /// Earlier withdrawals do not count towards the daily limit.
  case dailyTotalIgnored
  /// A deposit's id is not recorded, so every report credits it again.
  case creditTwice
  /// A taker does not wait behind triggered stops.
  case takerOvertakes
  /// A waiting request is not stored.
  case deferralUnstored
  /// A stop-market order gets no limit.
  case stopUnbounded
  /// A market order gets no limit.
  case marketUnbounded
  /// The last price alone triggers stops.
  case markIgnored
  /// The remainder of a stop-market order enters the book.
  case stopRests
  /// A new quote does not trade with an unfilled stop.
  case stopForgotten
  /// A new stop does not wait behind waiting takers.
  case stopOvertakes
  /// The cancels of a request wait together with its orders.
  case cancelsWait
  /// A pending stop expires if the other leg of its pair fails.
  case pairFailsTogether
  /// A fill's quote amount rounds down even if the taker is the buyer.
  case amountRoundsDown
  /// Every tiny resting order gains from rounding.
  case dustUnrepaid
  /// The commission of each fill rounds down.
  case feeRoundsDown
}
