// TransitMatcher: finds the statement lines of the movements that are already in the books.
//
// Invariants: a booking matches at most one line, of the same amount. A line that only resembles one is not booked.
// Not here: all other lines (StatementMatcher).

import Gateway
import Schema

struct TransitMatcher {
  /// A property that a booking and a line can share.
  private enum Key: Hashable {
    case id(String, amount: Int64)
    case payout(String, amount: Int64)
    case account(AccountID, amount: Int64)
    case iban(String, amount: Int64)
    case anyAmount(id: String, isCredit: Bool)
    case amount(Int64)
  }

  private(set) var bookings: [TransitBooking]
  /// The line of each matched booking.
  private(set) var matches: [Int: Int] = [:]
  private var index: [Key: [Int]] = [:]

  init(_ bookings: [TransitBooking]) {
    self.bookings = bookings.sorted { ($0.bookedAt, $0.id) < ($1.bookedAt, $1.id) }
    // Each list ends with its oldest booking.
    for (number, booking) in self.bookings.enumerated().reversed() {
      for key in Self.keys(of: booking) { index[key, default: []].append(number) }
    }
  }

  private static func keys(of booking: TransitBooking) -> [Key] {
    let (amount, id) = (booking.amount, plain(booking.transaction))
    var keys: [Key] = [.account(booking.account, amount: amount), .amount(amount)]
    if !id.isEmpty { keys += [.id(id, amount: amount), .anyAmount(id: id, isCredit: amount > 0)] }
    if !booking.address.isEmpty { keys.append(.iban(booking.address, amount: amount)) }
    if let withdrawal = TransitBooking.Origin.withdrawal.record(in: booking.id) {
      keys.append(.payout(Withdrawal.payoutID(of: withdrawal, booking.account), amount: amount))
    }
    return keys
  }

  /// Returns a bank's id without the differences that typing it can cause.
  static func plain(_ id: String) -> String {
    String(id.lowercased().filter { $0.isLetter || $0.isNumber }.drop { $0 == "0" })
  }

  private mutating func first(_ key: Key) -> Int? {
    while let number = index[key]?.last, matches[number] != nil { index[key]?.removeLast() }
    return index[key]?.last
  }

  /// Matches all lines by their strongest evidence first. `isTaken` names the lines that have another meaning.
  mutating func match(_ lines: inout [PlannedLine], isTaken: (PlannedLine) -> Bool) {
    guard !bookings.isEmpty else { return }
    let passes: [(PlannedLine) -> Key?] = [
      { planned in planned.payout.map { .payout($0.id, amount: planned.line.amount) } },
      { .id(Self.plain($0.line.id), amount: $0.line.amount) },
      { .account($0.line.isCharge ? .fees : $0.references.named, amount: $0.line.amount) },
      { $0.references.payout == nil ? .iban($0.line.iban, amount: $0.line.amount) : nil },
    ]
    for key in passes {
      for at in lines.indices where lines[at].bookings.isEmpty && !isTaken(lines[at]) {
        guard let number = key(lines[at]).flatMap({ first($0) }),
          case let booking = bookings[number],
          [.operator, booking.account].contains(lines[at].references.named),
          !lines[at].line.isReversal
            || TransitBooking.Origin.withdrawal.record(in: booking.id) == nil
        else { continue }
        matches[number] = at
        lines[at].bookings = [(booking.amount, .booking(booking.id))]
        (lines[at].effect, lines[at].account) = (.booked, booking.account)
      }
    }
  }

  /// Returns the account of a booking that the line may be, and doubts that booking.
  mutating func doubt(_ planned: PlannedLine, lastDay: UInt32) -> AccountID? {
    let (line, named) = (planned.line, planned.references.named)
    let id = Self.plain(line.id)
    // Banks' ids repeat, so one alone proves nothing against a line that names another customer.
    let sameID =
      first(.id(id, amount: line.amount))
      ?? first(.anyAmount(id: id, isCredit: line.amount > 0)).flatMap {
        [.operator, bookings[$0].account].contains(named) ? $0 : nil
      }
    guard let number = sameID ?? (named == .operator ? first(.amount(line.amount)) : nil) else {
      return nil
    }
    if sameID != nil || bookings[number].day <= lastDay { bookings[number].isDoubted = true }
    return bookings[number].account
  }
}
