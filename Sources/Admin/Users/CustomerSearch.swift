// CustomerSearch: finds the customers that a pasted identifier refers to.
//
// Every kind of identifier is looked up in an index, so the cost does not grow with the number of
// customers. Only whole values and whole words of a name match: a search for fragments would let an
// operator spell out masked email addresses.
// Not here: the index of names, addresses and transactions (Market's SearchIndex).

import Gateway
import Market
import Schema
import Support

/// One search of the read model.
struct CustomerSearch {
  struct Match {
    let account: AccountInfo
    /// The kind of identifier that matched. For an order or a trade it includes the symbol: `order BTCUSDT`.
    let reason: String
  }

  let model: ReadModel
  let authenticator: OperatorAuthenticator?

  /// Returns the terms under which a customer's display name is found: each word, and all of them.
  func terms(of user: User) throws -> [String] {
    guard let name = try authenticator?.vault.profile(of: user.id, model)?.name else { return [] }
    let words = Self.words(name)
    return words.count > 1 ? words + [words.joined(separator: " ")] : words
  }

  func formerLogin(_ record: AuditRecord) throws -> String? {
    guard record.note.replacesLogin, let vault = authenticator?.vault else { return nil }
    return PersonalDataCipher(try model.secrets(of: record.note.subject), vault)?.formerLogin(
      in: record.note)
  }

  /// Sorting makes "Lovelace, Ada" match "Ada Lovelace".
  private static func words(_ text: String) -> [String] {
    text.lowercased().split { !$0.isLetter && !$0.isNumber }.map(String.init).sorted()
  }

  /// Returns the matching accounts. Each is listed once, with the first reason that applies.
  func matches(_ text: String, includingNames: Bool) throws -> [Match] {
    let directory = model.catalog.directory
    var found: [Match] = []
    func add(_ id: AccountID?, _ reason: String) {
      guard let account = id.flatMap(directory.account),
        !found.contains(where: { $0.account.id == id })
      else { return }
      found.append(Match(account: account, reason: reason))
    }
    var word = PastedText.word(text)
    for prefix in ["mailto:", "#"] where word.hasPrefix(prefix) { word.removeFirst(prefix.count) }
    // Mail programs copy an address as `Name <address>`.
    if word.hasSuffix(">"), let start = word.lastIndex(of: "<") {
      word = String(word[start...].dropFirst().dropLast())
    }
    guard !word.isEmpty else { return [] }
    if let name = LoginName(word) {
      let namesakes = authenticator?.vault.users(named: name, in: directory) ?? []
      let current = User.current(among: namesakes)
      add(current?.account, "email")
      for former in namesakes.sorted(by: { $0.id > $1.id }) { add(former.account, "formerEmail") }
      for account in model.accounts(matching: .formerLogin, name.text)
      where directory.user(owning: account)?.state != .erased { add(account, "formerEmail") }
    }
    add(
      (directory.account(named: word) ?? directory.account(named: word.lowercased()))?.id, "account"
    )
    if let number = Int64(word.filter { $0 != "," }), number >= 0 {
      add(AccountID(UInt64(number)), "account")
      for symbol in model.catalog.symbols {
        add(try model.account(ofOrder: OrderID(number), symbol.id), "order \(symbol.name)")
      }
      for symbol in model.catalog.symbols {
        for side in [Side.buy, .sell] {
          add(try model.account(ofTrade: TradeID(number), side, symbol.id), "trade \(symbol.name)")
        }
      }
    }
    add(directory.key(named: word)?.account, "key")
    add(DepositTag.account(of: word), "tag")
    add(try model.withdrawal(word)?.account, "withdrawal")
    add(try model.deposit(word.lowercased())?.account, "deposit")
    for account in try CorrectedRecord(word).map(accounts) ?? [] { add(account, "reference") }
    for account in model.accounts(matching: .address, word) { add(account, "address") }
    for account in model.accounts(matching: .transaction, word) { add(account, "transaction") }
    guard includingNames else { return found }
    let name = Self.words(text).joined(separator: " ")
    for account in model.accounts(matching: .name, name) {
      // The index keeps the fingerprints of names that were since changed or erased.
      guard let owner = directory.user(owning: account), try terms(of: owner).contains(name)
      else { continue }
      add(account, "name")
    }
    return found
  }

  /// Returns the accounts of the record that a customer quotes from a correction.
  private func accounts(of record: CorrectedRecord) throws -> [AccountID?] {
    switch record {
    case .deposit(let id): return [try model.credit(ofDeposit: id)?.account]
    case .correction(let id): return try model.correction(id).map { [$0.from, $0.to] } ?? []
    case .trade(let name, let id):
      guard let symbol = model.catalog.symbol(named: name) else { return [] }
      return try [Side.buy, .sell].map { try model.account(ofTrade: TradeID(id), $0, symbol.id) }
    }
  }
}
