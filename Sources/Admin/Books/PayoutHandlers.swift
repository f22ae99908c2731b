// PayoutHandlers: reviews a bank account's withdrawals together, and exports the approved ones as a batch.
//
// Invariant: a request approves or exports only withdrawals that its sender has listed, which `selection` proves.
// Not here: the batches (BatchHandlers), single withdrawals (FundsHandlers).

import Banking
import Gateway
import Market
import Schema
import Support
import Wire

/// The routes for a bank account's payouts.
struct PayoutHandlers: AdminHandlers {
  let context: AdminContext

  private enum Stage: String, CaseIterable {
    case review, export, late

    var state: WithdrawalState {
      self == .review ? .requested : self == .export ? .approved : .sent
    }
  }

  /// The withdrawals of a stage up to a request time.
  private struct Selection: Sendable {
    let withdrawals: [Withdrawal]

    var digest: ShortHash {
      ShortHash(SHA256.of(withdrawals.map(\.id).joined(separator: "\n").utf8))
    }
    var text: String { "\(withdrawals.last?.requestedAt ?? 0)-\(digest)" }
  }

  /// Lists `?asset=&network=&stage=review|export|late&offset=&limit=&selection=` as `{withdrawals, next, total,
  /// amount, selection, others}`, oldest first. `others` counts those that must be decided singly. Later pages pass
  /// the first one's `selection`.
  func list() throws(AdminRequestError) -> Action {
    let (network, page) = (try context.queryBank(), try context.offsetPage())
    let stage =
      Stage(rawValue: try context.queryChoice("stage", of: Stage.allCases.map(\.rawValue)) ?? "")
      ?? .review
    let earlier = context.queryText("selection")
    return select(stage, network, until: try earlier.map(Self.end) ?? .max) { selection, others in
      let (all, text) = (selection.withdrawals, selection.text)
      guard text == earlier ?? text else { return .fail(Self.changed) }
      let amount = all.reduce(Int128(0)) { $0 + Int128($1.amount) }
      return .reading { model in
        let rest = { (w: inout JSONWriter) in
          page.write(total: all.count, to: &w)
          w.fields(network.bankName, model.catalog)
          w.field("amount", sum: amount, scale: model.catalog.terms(of: network.asset).scale)
          w.field("selection", text)
          w.field("others", others)
        }
        return AdminResponse.list("withdrawals", page.of(all), at: model.appliedIndex, rest: rest) {
          QueueHandlers.write($0, model, context, to: &$1)
        }
      }
    }
  }

  private static let changed = AdminFailure(
    409, "the withdrawals have changed since they were listed; list them again", code: "changed")

  private static func end(of selection: String) throws(AdminRequestError) -> Int64 {
    guard let time = Int64(selection.prefix { $0 != "-" }) else {
      throw .failure(
        AdminFailure(400, "selection must be the value that GET bank/payouts has returned"))
    }
    return time
  }

  private func select(
    _ stage: Stage, _ network: Network, until: Int64,
    then: @escaping @Sendable (Selection, _ others: Int) -> Action
  ) -> Action {
    let file = PayoutFile(context.catalog.statementAccount(network), holder: "")
    return .gather { (model, cursor: String?) -> ListPage<Withdrawal?, String> in
      let page = try model.payouts(of: network.bankName, in: [stage.state], after: cursor)
      let waiting = page.items.filter {
        $0.requestedAt <= until && (stage != .late || $0.isLate(at: context.time))
          && (stage != .review || !$0.approvers.contains(context.connector))
      }
      let isPlain = { (withdrawal: Withdrawal) in
        stage == .late
          || model.catalog.acceptsDestination(of: withdrawal) && file.fits(withdrawal.amount)
            && (stage == .export
              || !withdrawal.review.isHeld && withdrawal.review.state != .screening
                && !model.hasOpenReversal(withdrawal.account))
      }
      return ListPage(items: waiting.map { isPlain($0) ? $0 : nil }, next: page.next)
    } then: { found, _ in
      .bankWork { then(Selection(withdrawals: found.compactMap { $0 }), found.count { $0 == nil }) }
    }
  }

  /// Approves `{asset?, network?, selection, except?}`, and returns `{approved, waiting}`. `waiting` need a further
  /// approval.
  func approve() throws(AdminRequestError) -> Action {
    try start(.review) { ids, subject, bank in
      let parts = JobPart.split(
        ids.map(BankStep.approve), of: BankJob(.review, bank, subject: subject))
      return context.run(
        parts[...], of: bank, with: .books(.approvePayouts(bank, subject: subject))
      ) { _ in
        .gather { (model, start: Int?) in
          let part = ids.dropFirst(start ?? 0).prefix(1_000)
          return ListPage(
            items: try part.compactMap(model.withdrawal),
            next: part.endIndex < ids.count ? part.endIndex : nil)
        } then: { found, model in
          let waiting = found.count {
            $0.state == .requested && $0.approvers.contains(context.connector)
          }
          return .respond(
            AdminResponse.object(at: model.appliedIndex) { w in
              w.field("approved", found.count { $0.state.isOpen && $0.state != .requested })
              w.field("waiting", waiting)
            })
        }
      }
    }
  }

  /// Exports `{asset?, network?, selection, except?}`, and returns the batch.
  func export() throws(AdminRequestError) -> Action {
    try start(.export) { ids, subject, bank in
      let parts = JobPart.split(
        ids.map(BankStep.export), of: BankJob(.export, bank, subject: subject))
      return context.run(parts[...], of: bank, with: .books(.exportPayouts(bank, subject: subject)))
      { model in
        try Self.batch(subject, isRepeated: false, model)
          ?? .respond(AdminResponse.rejected(.booksChanged))
      }
    }
  }

  private static func batch(_ subject: ShortHash, isRepeated: Bool, _ model: ReadModel) throws
    -> Action?
  {
    guard let batch = try model.payoutBatches(limit: 100).first(where: { $0.subject == subject })
    else { return nil }
    return .respond(
      AdminResponse.object(at: model.appliedIndex) {
        BatchHandlers.write(batch, model.catalog, to: &$0)
        $0.field("repeated", isRepeated)
      })
  }

  /// Continues with the ids of the withdrawals that the request has selected, and the subject of their job.
  private func start(
    _ stage: Stage, then: @escaping @Sendable ([String], ShortHash, BankName) -> Action
  )
    throws(AdminRequestError) -> Action
  {
    try context.requireBooks()
    let (network, text, except) = try context.readBody { fields throws(AdminFailure) in
      let network = try context.bank(
        asset: try fields.optionalText("asset"), network: try fields.optionalText("network"))
      return (network, try fields.text("selection"), Set(try fields.words("except")))
    }
    let subject = ShortHash(SHA256.of(([text] + except.sorted()).joined(separator: "\n").utf8))
    return select(stage, network, until: try Self.end(of: text)) { selection, _ in
      let all = selection.withdrawals.map(\.id)
      guard selection.text == text else {
        return .withState { model in
          guard model.bankJob(network.bankName)?.isRunning != true else {
            return .respond(AdminResponse.rejected(.bankBusy))
          }
          return try (stage == .export ? Self.batch(subject, isRepeated: true, model) : nil)
            ?? .fail(Self.changed)
        }
      }
      if let unknown = except.subtracting(all).min() {
        return .fail(
          AdminFailure(400, "except has \(unknown), which is not among the listed withdrawals"))
      }
      guard all.count > except.count else {
        return .fail(AdminFailure(409, "no withdrawal is selected", code: "empty"))
      }
      return then(all.filter { !except.contains($0) }, subject, network.bankName)
    }
  }
}

extension AdminFields {
  /// Reads an optional array of ids.
  mutating func words(_ name: String) throws(AdminFailure) -> [String] {
    let words = (try optionalElements(name) ?? []).map { PlainText.trimmed($0.text ?? "") }
    guard words.allSatisfy({ isPrintable($0, 1...CommandCodec.Limit.evidence) }) else {
      throw invalid(name, "must be an array of ids")
    }
    return words
  }
}
