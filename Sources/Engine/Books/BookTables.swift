// BookTables: bank accounts, bookings in transit, unassigned items, debts and bank jobs, each with its row.
//
// Invariant: every change writes its row, so the tables equal what `load` reads. No dictionary is iterated.
// Not here: the rules (the other files of Engine/Books).

import Schema
import Wire

struct BookTables {
  private struct TransitName: Hashable {
    let asset: AssetID
    let id: String
  }

  /// Sorted by name, like `jobs`.
  private(set) var accounts: [BankAccount] = []
  private(set) var jobs: [JobProgress] = []
  /// The staged parts of each job, with the hashes of their rows.
  private var parts: [BankName: [UInt32: (part: JobPart, hash: UInt128)]] = [:]
  private var transit: [TransitName: TransitBooking] = [:]
  private var items: [String: UnassignedItem] = [:]
  /// The ids of the connectors' open items, and the keys of their closed ones. See `key(of:)`.
  private var reportedIDs: [UInt64: String] = [:]
  private var closed: Set<UInt64> = []
  /// The numbers of open items per transaction, and of outgoing ones per network.
  private var byTransaction: [UInt64: Int] = [:]
  private var outgoing: [String: Int] = [:]
  /// Each main account's debts, in asset order.
  private var debts: [AccountID: [Debt]] = [:]
  private var unborne: [AssetID: Int64] = [:]

  /// The debtors and assets whose funds the current command has changed. They are dealt with before it ends.
  var dueDebtors: [(main: AccountIndex, raised: AssetID?)] = []
  private(set) var hasRunningJob = false

  // MARK: Bank accounts

  func account(_ name: BankName) -> BankAccount? { accounts.first { $0.name == name } }

  mutating func set(_ account: BankAccount, _ writer: inout RowWriter) {
    writer.write(.account(account), insteadOf: self.account(account.name).map(BookRow.account))
    accounts = (accounts.filter { $0.name != account.name } + [account]).sorted {
      $0.name < $1.name
    }
  }

  func booking(_ asset: AssetID, _ id: String) -> TransitBooking? {
    transit[TransitName(asset: asset, id: id)]
  }

  /// Stores a booking in transit, or removes it if its amount is 0.
  mutating func set(_ booking: TransitBooking, _ writer: inout RowWriter) {
    let name = TransitName(asset: booking.bank.asset, id: booking.id)
    let new = booking.amount == 0 ? nil : booking
    writer.write(new.map(BookRow.transit), insteadOf: transit[name].map(BookRow.transit))
    transit[name] = new
    for var account in accounts where account.name.asset == name.asset {
      account.revision += 1
      set(account, &writer)
    }
  }

  // MARK: Unassigned items

  var itemCount: Int { items.count }

  func item(_ id: String) -> UnassignedItem? { items[id] }

  /// Returns a connector's open item for a transfer, in any spelling of its transaction id.
  func reportedItem(_ transfer: OutsideTransfer) -> UnassignedItem? {
    reportedIDs[Self.key(of: transfer)].flatMap { items[$0] }
  }

  func wasClosed(_ transfer: OutsideTransfer) -> Bool { closed.contains(Self.key(of: transfer)) }

  /// Returns whether an open item in this direction has the transaction id.
  func lists(transaction: String, _ asset: AssetID, isOutgoing: Bool) -> Bool {
    byTransaction[Self.key(transaction, asset, isOutgoing)] != nil
  }

  func hasOutgoingItem(on network: String) -> Bool { outgoing[network] != nil }

  mutating func set(item new: UnassignedItem?, _ id: String, _ writer: inout RowWriter) {
    writer.write(new.map(BookRow.item), insteadOf: items[id].map(BookRow.item))
    if let old = items[id] { index(old, -1) }
    if let new { index(new, 1) }
    items[id] = new
  }

  mutating func close(_ item: UnassignedItem, _ writer: inout RowWriter) {
    guard closed.insert(Self.key(of: item.transfer)).inserted else { return }
    writer.write(.closedItem(item), insteadOf: nil)
  }

  private mutating func index(_ item: UnassignedItem, _ change: Int) {
    func add(to count: inout Int?) { count = count == -change ? nil : (count ?? 0) + change }
    let (transfer, isOutgoing) = (item.transfer, item.transfer.amount < 0)
    add(to: &byTransaction[Self.key(transfer.transaction, transfer.asset, isOutgoing)])
    if isOutgoing { add(to: &outgoing[transfer.network]) }
    if item.reason == .reported { reportedIDs[Self.key(of: transfer)] = change > 0 ? item.id : nil }
  }

  private static func key(of transfer: OutsideTransfer) -> UInt64 {
    DepositIndex.key(transfer.scope, transfer.transaction, transfer.output)
  }

  private static func key(_ transaction: String, _ asset: AssetID, _ isOutgoing: Bool) -> UInt64 {
    DepositIndex.key(isOutgoing ? ">" : "", transaction, asset.value)
  }

  // MARK: Debts

  func debts(of main: AccountID) -> [Debt] { debts[main] ?? [] }

  func debt(_ main: AccountID, _ asset: AssetID) -> Debt? {
    debts(of: main).first { $0.asset == asset }
  }

  /// Stores a debt, or removes it if its amount is 0, and locks or unlocks the account.
  mutating func set(_ debt: Debt, _ shared: inout SharedState) {
    let new = debt.amount == 0 ? nil : debt
    let old = self.debt(debt.account, debt.asset)
    shared.writer.write(new.map(BookRow.debt), insteadOf: old.map(BookRow.debt))
    put(debt, &shared)
  }

  private mutating func put(_ debt: Debt, _ shared: inout SharedState) {
    let all = debts(of: debt.account).filter { $0.asset != debt.asset } + [debt]
    let open = all.filter { $0.amount != 0 }.sorted { $0.asset < $1.asset }
    debts[debt.account] = open.isEmpty ? nil : open
    if let main = shared.customer(debt.account) {
      shared.accounts.set(main, hasDebt: !open.isEmpty)
    }
  }

  /// Returns the part of an asset's debts that the fee account has not borne yet.
  func unborne(_ asset: AssetID) -> Int64 { unborne[asset] ?? 0 }

  mutating func set(unborne amount: Int64, _ asset: AssetID, _ writer: inout RowWriter) {
    let new = amount == 0 ? nil : amount
    writer.write(
      new.map { .unborne(asset, $0) }, insteadOf: unborne[asset].map { .unborne(asset, $0) })
    unborne[asset] = new
  }

  // MARK: Jobs

  func job(_ bank: BankName) -> JobProgress? { jobs.first { $0.job.bank == bank } }

  mutating func set(job new: JobProgress?, _ bank: BankName, _ writer: inout RowWriter) {
    writer.write(new.map(BookRow.job), insteadOf: job(bank).map(BookRow.job))
    put(job: new, bank)
  }

  private mutating func put(job new: JobProgress?, _ bank: BankName) {
    jobs.removeAll { $0.job.bank == bank }
    if let new { jobs.insert(new, at: jobs.partitionPoint { $0.job.bank < bank }) }
    hasRunningJob = jobs.contains(where: \.isRunning)
  }

  func part(_ bank: BankName, _ number: UInt32) -> JobPart? { parts[bank]?[number]?.part }

  mutating func add(_ part: JobPart, _ writer: inout RowWriter) {
    let row = BookRow.part(part)
    parts[part.job.bank, default: [:]][part.number] = (
      part, writer.write(row.key, row.value, replacing: 0)
    )
  }

  mutating func removePart(_ bank: BankName, _ number: UInt32, _ writer: inout RowWriter) {
    guard let (part, hash) = parts[bank]?.removeValue(forKey: number) else { return }
    writer.delete(BookRow.part(part).key, hash: hash)
  }

  // MARK: Loading

  mutating func load(_ rows: any RowReader, _ shared: inout SharedState) throws {
    try shared.each(rows, RowKind.books) { shared, key, value, hash throws(WireError) in
      switch try BookRow(key: key, value: value) {
      case .account(let account):
        accounts.insert(account, at: accounts.partitionPoint { $0.name < account.name })
      case .transit(let booking):
        transit[TransitName(asset: booking.bank.asset, id: booking.id)] = booking
      case .item(let item):
        items[item.id] = item
        index(item, 1)
      case .closedItem(let item): closed.insert(Self.key(of: item.transfer))
      case .debt(let debt):
        guard shared.customer(debt.account) != nil else { throw .invalid("debt row") }
        put(debt, &shared)
      case .unborne(let asset, let amount):
        guard (1...Amounts.amountMax).contains(amount) else { throw .invalid("debt row") }
        unborne[asset] = amount
      case .job(let progress): put(job: progress, progress.job.bank)
      case .part(let part): parts[part.job.bank, default: [:]][part.number] = (part, hash)
      // Only queries read these.
      case .line, .batch, .payout: break
      }
    }
  }
}

extension RowWriter {
  /// Replaces a row of the books. `nil` means that the row is absent.
  mutating func write(_ new: BookRow?, insteadOf old: BookRow?) {
    guard let key = (new ?? old)?.key else { return }
    write(key, new?.value, insteadOf: old?.value)
  }
}
