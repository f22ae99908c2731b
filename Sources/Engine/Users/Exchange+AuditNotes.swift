// Exchange+AuditNotes: builds the audit log action and details for each command.
//
// Customers' orders and routine events, such as login attempts and session use, are not audited.
// Invariant: details are `name=value` pairs in printable ASCII, without secrets or personal data.
// From `Behaviour.strictApprovals` on, the command's remaining fields follow the text built here.
// Not here: those fields (CommandFields), numbering and hashing (AuditLogState), funding commands
// (Exchange+MoneyNotes).

import Schema

extension Exchange {
  /// Returns the user whom a command affects. Call this before the command runs, because it may
  /// remove the data needed.
  func subject(of command: Command) -> PersonID {
    switch command {
    case .createKey(let create): owner(of: create.account)
    case .revokeKey(let revoke):
      accounts.key(apiKey: revoke.apiKey).flatMap { accounts.key($0) }.map {
        owner(of: $0.account)
      } ?? .nobody
    case .setOrderLimits(let set): owner(of: set.account)
    case .setTradeGroup(let set): owner(of: set.account)
    case .setAccountDiscount(let set): owner(of: set.account)
    case .setCommission(let set): owner(of: set.account)
    case .deposit(let funds), .withdraw(let funds): owner(of: funds.account)
    case .transfer(let transfer): owner(of: transfer.from)
    case .requestWithdrawal(let request): owner(of: request.account)
    case .moveWithdrawal(let move): owner(ofWithdrawal: move.id)
    case .cancelOrder(let cancel): owner(of: cancel.account)
    case .cancelAllOrders(let cancel): owner(of: cancel.account)
    case .cancelOrderList(let cancel): owner(of: cancel.account)
    case .people(let command): subject(of: command)
    case .money(let command): subject(of: command)
    default: .nobody
    }
  }

  private func subject(of command: PeopleCommand) -> PersonID {
    switch command {
    // Attempts counted by login name identify a user; those counted by known device do not.
    case .bookAttempt(let book):
      (people.find(book.subject) ?? people.find(book.subject.ofOperator)).map { people[$0].id }
        ?? .nobody
    case .addPerson, .addService: people.nextPerson
    case .setCredentials(let set): set.person
    case .openSession(let open): open.person
    case .endSessions(let end): end.person
    case .setPerson(let set): set.person
    case .setProfile(let person, _), .erasePerson(let person): person
    case .note(let note): note.subject
    case .useSession, .setPolicy, .decide, .bookMail, .noteMailed, .setNotice, .setSecret, .reseal:
      .nobody
    }
  }

  func owner(of account: AccountID) -> PersonID {
    guard let index = customer(account) else { return .nobody }
    let owner = accounts.owner(index)
    return owner >= 0 ? people[owner].id : .nobody
  }

  /// Returns the command's fields for its audit record, or `nil` below version 7. Call it before the command runs,
  /// because a withdrawal that ends leaves memory.
  func auditFields(of command: Command) -> CommandFields? {
    guard isAt(Behaviour.strictApprovals) else { return nil }
    let index = command.withdrawalID.flatMap { withdrawals.index(of: $0) }
    return CommandFields(
      command, assets: symbols.assets, symbols: symbols.infos,
      withdrawal: index.map { withdrawals.all[$0] },
      reversal: command.reversalID.flatMap { money.reversals.all[$0] })
  }

  /// Returns the audit note of an accepted command, or `nil` if the command is not recorded.
  func note(
    of command: Command, _ reply: Reply, subject: PersonID, _ fields: CommandFields?
  ) -> AuditNote? {
    var found: AuditNote?
    if case .people(let command) = command {
      found = note(of: command, reply, subject)
    } else if let (action, details) = words(command, reply) {
      found = AuditNote(subject: subject, action: action, details: cut(details))
    }
    guard let fields, var complete = found else { return found }
    complete.details = cut(fields.appended(to: complete.details))
    return complete
  }

  /// Returns the audit note of a command that waits for approval.
  func note(
    proposing command: Command, _ number: UInt64, subject: PersonID, _ fields: CommandFields?
  ) -> AuditNote {
    let inner = note(of: command, .done, subject: subject, nil)
    let start = "proposal=\(number) action=\(inner?.action ?? "")"
    guard let fields else {
      let details = cut("\(start) \(inner?.details ?? "")")
      return AuditNote(subject: subject, action: "proposal.make", details: details)
    }
    // A proposed user has no id yet, and the next id may go to a different user.
    return AuditNote(
      subject: people.index(of: subject) == nil ? .nobody : subject, action: "proposal.make",
      details: cut(fields.appended(to: start)), sealed: inner?.sealed ?? [])
  }

  private func cut(_ details: String) -> String {
    let isComplete = isAt(Behaviour.strictApprovals)
    return String(details.prefix(isComplete ? AuditNote.recordedDetailsMax : AuditNote.detailsMax))
  }

  /// Returns a prefix of the API key that is long enough to recognise it.
  private static func start(of apiKey: String) -> String { apiKey.prefix(8) + "..." }

  private func words(_ command: Command, _ reply: Reply) -> (String, String)? {
    switch command {
    case .createAccount(let create):
      guard case .account(let id, _) = reply else {
        return ("account.create", "name=\(create.name)")
      }
      return ("account.create", "name=\(create.name) account=\(id.value)")
    case .createKey(let create):
      return ("key.create", "account=\(create.account.value) key=\(Self.start(of: create.apiKey))")
    case .revokeKey(let revoke): return ("key.revoke", "key=\(Self.start(of: revoke.apiKey))")
    case .setOrderLimits(let set):
      return (
        "account.limits",
        "account=\(set.account.value) per10s=\(set.limits.per10Seconds) perDay=\(set.limits.perDay)"
      )
    case .setTradeGroup(let set):
      return ("account.group", "account=\(set.account.value) group=\(set.group.value)")
    case .setAccountDiscount(let set):
      return ("account.discount", "account=\(set.account.value) used=\(set.isUsed)")
    case .deposit, .withdraw, .transfer, .requestWithdrawal, .moveWithdrawal:
      return fundsAuditText(command, reply)
    case .money(let command): return words(command, reply)
    case .addAsset(let asset): return ("asset.add", "asset=\(asset.name) scale=\(asset.scale)")
    case .addSymbol(let symbol): return ("symbol.add", "symbol=\(symbol.name)")
    case .setSymbolStatus(let set):
      return ("symbol.status", "symbol=\(name(set.symbol)) status=\(set.status)")
    case .setSelfTradeRules(let set): return ("symbol.selfTrade", "symbol=\(name(set.symbol))")
    case .setSymbolFilters(let set): return ("symbol.filters", "symbol=\(name(set.symbol))")
    case .setAssetLimit(let set):
      return ("asset.limit", "asset=\(name(set.asset)) max=\(amount(set.orderMax, set.asset))")
    case .setExchangeLimits: return ("settings.limits", "")
    case .setCommission(let set):
      return ("symbol.commission", "symbol=\(name(set.symbol)) account=\(set.account.value)")
    case .setDiscount: return ("settings.discount", "")
    case .setSymbolDiscount(let set):
      return ("symbol.discount", "symbol=\(name(set.symbol)) offered=\(set.isOffered)")
    case .setBehaviour(let set): return ("settings.level", "level=\(set.version)")
    case .setFeatures(let refused): return ("settings.refuse", "features=\(refused.rawValue)")
    case .cancelOrder(let cancel): return cancelWords(cancel.account, cancel.symbol)
    case .cancelAllOrders(let cancel): return cancelWords(cancel.account, cancel.symbol)
    case .cancelOrderList(let cancel): return cancelWords(cancel.account, cancel.symbol)
    case .placeOrder, .cancelReplace, .amendOrder, .placeOrderList, .setCountdown, .endListening,
      .genesis, .people, .proven:
      return nil
    }
  }

  private func cancelWords(_ account: AccountID, _ symbol: SymbolID) -> (String, String) {
    ("order.cancel", "account=\(account.value) symbol=\(name(symbol))")
  }

  // MARK: Users

  private func note(
    of command: PeopleCommand, _ reply: Reply, _ subject: PersonID
  ) -> AuditNote? {
    func note(_ action: String, _ details: String = "", sealed: [UInt8] = []) -> AuditNote {
      AuditNote(subject: subject, action: action, details: details, sealed: sealed)
    }
    switch command {
    case .bookAttempt(let book):
      // Record only the attempt that starts a delay.
      guard reply == .wait(until: 0), let attempt = attempts[book.subject],
        attempt.until > attempt.last
      else { return nil }
      return note("login.wait", "tries=\(attempt.count) until=\(attempt.until)")
    case .addPerson(let add): return note("person.add", details(of: add, reply))
    case .addService(let add): return note("person.add", sealed: add.device)
    case .setCredentials(let set):
      return switch set.change {
      case .password: note("person.password")
      case .factor(let secrets): note("person.factor", "on=\(!secrets.factor.isEmpty)")
      case .codes: note("person.codes")
      case .name(_, _, let before): note("person.name", sealed: before)
      }
    case .openSession(let open):
      return note(
        "session.open", "scope=\(open.scope) proof=\(open.proof.factor.word)", sealed: open.device)
    case .setSecret(let name): return note("secret.change", "secret=\(name)")
    // One secret rotation sends many of these, and their records would be identical.
    case .reseal: return nil
    case .useSession, .bookMail, .noteMailed: return nil
    case .endSessions(let end):
      return switch end.which {
      case .one(let id): note("session.end", "session=\(id.openingRecord)")
      case .all: note("session.end", "all=true")
      case .allBut(let id): note("session.end", "but=\(id.openingRecord)")
      }
    case .setPerson(let set):
      let why = Self.why(set.note)
      return switch set.change {
      case .state(let state): note("person.state", "state=\(state)" + why)
      case .roles(let roles): note("person.roles", "roles=\(roles.list)" + why)
      case .level(let level, let ends):
        note("person.level", "level=\(level)" + Self.until(ends) + why)
      case .heldUntil(let time): note("person.hold", "until=\(time)" + why)
      case .isWatched(let isWatched): note("person.watch", "on=\(isWatched)" + why)
      case .factorEnds(let ends): note("person.factorEnds", "on=\(ends)" + why)
      }
    case .setProfile: return note("person.profile")
    case .erasePerson: return note("person.erase")
    case .setPolicy(let policy):
      return note(
        "policy.set",
        "signUp=\(policy.signUp) factor=\(policy.requiresFactor) people=\(policy.requiresPeople)"
          + " others=\(policy.others) newAddressHours=\(policy.newAddressHours)"
          + " keepDays=\(policy.keepDays) auditDays=\(policy.auditDays)"
          + " movementsMax=\(policy.movementsMax)")
    case .note(let note): return note
    case .decide(let decide):
      return note(
        decide.agrees ? "proposal.agree" : "proposal.refuse", "proposal=\(decide.proposal)")
    case .setNotice(let notice):
      guard let notice else { return note("notice.end") }
      return note(
        "notice.set", "begins=\(notice.begins) ends=\(notice.ends) stops=\(notice.stops)")
    }
  }

  private static func until(_ day: UInt16) -> String {
    day == 0 ? "" : " until=\(Int64(day) * Attempt.day)"
  }

  private func details(of add: AddPerson, _ reply: Reply) -> String {
    var details = "state=\(add.state)"
    if !add.roles.isEmpty { details += " roles=\(add.roles.list)" }
    guard case .person(let id, let account) = reply else { return details }
    if account != .operator { details += " account=\(account.value)" }
    if let index = people.index(of: id), people[index].heldUntil > 0 {
      details += " delayedUntil=\(people[index].heldUntil)"
    }
    return details
  }

  func name(_ asset: AssetID) -> String { symbols.asset(asset)?.name ?? "" }

  private func name(_ symbol: SymbolID) -> String {
    symbols.index(of: symbol).map { symbols.infos[Int($0)].name } ?? ""
  }

  /// Formats an amount as a decimal without trailing zeros.
  func amount(_ units: Int64, _ asset: AssetID) -> String {
    CommandFields.decimal(units, scale: Int(symbols.asset(asset)?.scale ?? 0))
  }
}

extension Proof.Factor {
  fileprivate var word: String {
    switch self {
    case .password: "password"
    case .step: "code"
    case .recovery: "recovery"
    }
  }
}
