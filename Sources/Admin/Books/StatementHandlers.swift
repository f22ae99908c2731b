// StatementHandlers: previews, proposes, approves and imports a bank statement.
//
// Invariant: the steps that run come from the last approver's own file, which must match the proposer's.
// Not here: the steps (StatementImport), the formats (Banking).

import Banking
import Gateway
import Market
import Schema
import Support
import Wire

/// The route for statements.
struct StatementHandlers: AdminHandlers {
  let context: AdminContext

  /// The query of an upload.
  private struct Options: Sendable {
    var from: UInt32?
    var until: UInt32?
    var closing: Int64?
    var layout = ""
    var proposal: UInt64?
    var isDryRun = false
    var limit = 0
  }

  /// Takes a file as its body: `?asset=&network=&from=&until=&closing=&layout=&proposal=&dryRun=&limit=`.
  func upload() throws(AdminRequestError) -> Action {
    try context.requireBooks()
    let network = try context.queryBank()
    let options = try options(network)
    guard !context.request.body.isEmpty else {
      throw .failure(
        AdminFailure(400, "the file is empty; download the statement again", code: "statement"))
    }
    return context.withItems { model in
      var options = options
      let proposed = try options.proposal.flatMap {
        try pending(model, number: $0).first?.statement
      }
      if let number = options.proposal {
        guard let result = proposed?.result, result.name == network.bankName else {
          return .fail(
            AdminFailure(404, "proposal \(number) is no pending statement of this bank account"))
        }
        (options.from, options.until) = (result.firstDay, result.lastDay)
      }
      // The proposer's layout could make an honest file say something else.
      let saved = model.bankAccount(network.bankName)?.layout ?? ""
      return .bankWork { [options] in
        try read(network, options, layout: saved + ";" + options.layout)
      }
    }
  }

  private func options(_ network: Network) throws(AdminRequestError) -> Options {
    func day(_ name: String) throws(AdminRequestError) -> UInt32? {
      guard let text = context.queryText(name) else { return nil }
      guard let time = CivilTime.parse(text)?.start,
        case let day = UInt32(clamping: time / User.day),
        StatementLine.days.contains(day)
      else {
        throw .failure(
          AdminFailure(400, "\(name) must be a date such as 2030-12-31, not '\(text.prefix(40))'"))
      }
      return day
    }
    var options = Options(from: try day("from"), until: try day("until"))
    if let text = context.queryText("closing") {
      do throws(StatementError) {
        options.closing = try context.catalog.statementAccount(network).balance(text)
      } catch {
        throw .failure(AdminFailure(400, error.description))
      }
    }
    options.layout = context.queryText("layout") ?? ""
    options.proposal = try context.queryInteger("proposal", in: 1...Int64.max).map { UInt64($0) }
    options.isDryRun = try context.queryChoice("dryRun", of: ["true", "false"]) == "true"
    options.limit = Int(try context.queryInteger("limit", in: 0...5_000) ?? 500)
    return options
  }

  private func pending(_ model: ReadModel, number: UInt64? = nil) throws -> [(
    proposal: Proposal, statement: ImportStatement
  )] {
    try model.proposals().compactMap { proposal in
      guard case .importStatement(let statement) = proposal.command.books,
        proposal.end > context.time,
        number ?? proposal.number == proposal.number
      else { return nil }
      return (proposal, statement)
    }
  }

  private func read(_ network: Network, _ options: Options, layout text: String) throws -> Action {
    var layout = try CSVLayout(text)
    let whole = try BankStatement(
      file: context.request.body, of: context.catalog.statementAccount(network), layout: &layout,
      closing: options.closing)
    var statement = whole.through(options.until ?? .max)
    try statement.extend(through: options.until ?? 0, at: context.time)
    // The bank's day can be ahead of UTC.
    guard Int64(statement.lastDay) <= context.time / User.day + 1 else {
      throw StatementError(
        "the statement ends on \(BankDay.text(statement.lastDay)), in the future; check its dates, or set until"
      )
    }
    guard options.from ?? 0 <= statement.lastDay else {
      throw StatementError(
        "from is after the statement's last day, \(BankDay.text(statement.lastDay))")
    }
    // A passkey signs the request, whose hash must not be computed on the publisher thread.
    let handlers = StatementHandlers(context: context.later(body: SHA256.of(context.request.body)))
    let complete = max(whole.completeUntil, statement.completeUntil)
    return .withState(failure: AdminResponse.notRead) { [statement, layout] model in
      guard model.bankJob(network.bankName)?.isRunning != true else {
        return .respond(AdminResponse.rejected(.bankBusy))
      }
      return try StatementImport(statement, layout: layout.description, network, model)
        .plan(from: options.from, handlers.context) {
          handlers.finish($0, options, completeUntil: complete)
        }
    }
  }

  private func finish(_ plan: StatementImport, _ options: Options, completeUntil: Int64) -> Action {
    let summary = StatementSummary(
      plan, context.catalog, shown: options.isDryRun ? options.limit : 0)
    return .withState(failure: AdminResponse.notRead) { model in
      let proposal = try pending(model, number: options.proposal).first { _, proposed in
        proposed.subject == plan.subject && proposed.result.name == plan.bank
          && proposed.result.layout == plan.layout
          && proposed.result.completeUntil <= completeUntil
          && (plan.account != nil || proposed.result.firstDay == plan.statement.firstDay)
      }?.proposal
      if let number = options.proposal, proposal == nil, !plan.isRepeated {
        let problem =
          "this file differs from the statement of proposal \(number); download the same days in the same format, "
          + "enter the same layout, and reject the proposal if it still differs"
        return .fail(AdminFailure(409, problem, code: "differs"))
      }
      if options.isDryRun { return preview(summary, proposal) }
      if plan.isRepeated { return .respond(try summary.response(model, isImported: true)) }
      if let proposal, proposal.user == context.connector {
        return .respond(
          AdminResponse.of(.reply(.proposed(proposal.number), index: model.appliedIndex, stamp: 0))
          { _, _ in })
      }
      let isProposal =
        proposal == nil && context.connector != .nobody
        && model.catalog.directory.policy.approvalsRequired > 0
      let approval = proposal.map {
        Command.users(.decide(Decide(proposal: $0.number, agrees: true)))
      }
      return context.run(
        isProposal ? [] : plan.parts[...], of: plan.bank, with: approval ?? plan.command
      ) { model in
        let waiting = try proposal.flatMap { try pending(model, number: $0.number).first?.proposal }
        guard waiting == nil else {
          return .respond(try summary.response(model, isImported: false, waiting))
        }
        return DailyReserve.record(plan.bank.asset, context.later()) {
          .reading { try summary.response($0, isImported: true) }
        }
      }
    }
  }

  /// Responds with the lines and their customers' names, once that is in the audit log.
  private func preview(_ summary: StatementSummary, _ proposal: Proposal?) -> Action {
    let note = AuditNote(
      subject: .nobody, action: "statement.preview",
      details: "network=\(summary.plan.bank.network) lines=\(summary.shown.count)")
    guard let request = context.later().request(recording: note) else {
      return AdminContext.tooLong
    }
    let vault = (try? context.require(anyOf: [.openProfile])) == nil ? nil : context.vault
    return .submit(request) { outcome in
      guard case .reply(.done, _, _) = outcome else {
        return .respond(context.response(outcome, { _, _ in }, { _, _ in }))
      }
      return .gather { (model, start: Int?) in
        let part = summary.shown.dropFirst(start ?? 0).prefix(200)
        return ListPage(
          items: try part.map { try summary.json($0, model, vault) },
          next: part.endIndex < summary.shown.count ? part.endIndex : nil)
      } then: {
        .respond(try summary.response($1, isImported: false, proposal, transfers: $0))
      }
    }
  }
}
