// Orders the clients' queries, so that each address and each account gets an equal share of the publisher's time.
//
// This is start-time fair queueing (Goyal, Vin and Cheng, 1996). Each party has a virtual time, to which the measured
// cost of its queries is added, and the earliest party goes next. A query needs two turns: that of its lane, and then
// that of its address. The lanes of one address share its turns in the same way.
// Invariants: a ready query runs at once if no other waits; a lane's first steps run in order; idle parties gain no
// credit; a party is forgotten only while it has no queries.
// Not here: the node's own queries (QueryBacklog), executing and timing queries (PublisherThread).

import NIOCore
import Schema
import Wire

/// The clients' queries that wait for the publisher. Times are in microseconds.
struct FairQueue {
  static let countMax = 16_384
  /// The number of new parties after which the idle ones are forgotten. Each of those owes at most one query.
  static let sweepInterval = 2048
  /// The lead of signed reads and logins over market data, so that many anonymous addresses cannot hold them up.
  static let lead: Int64 = 5000
  /// The highest charge for one query. A longer one was probably interrupted, which is not its sender's fault.
  static let costMax: Int64 = 100_000
  /// The number of waiting later steps at which a lane starts no more queries. Each holds a partial result.
  static let unfinishedMax = 8

  private var lanes: [LaneKey: Lane] = [:]
  private var addresses: [String: Address] = [:]
  private var sweepAt = sweepInterval
  private var turns = Rota<Party>()
  /// The queries that are not yet in their lanes, because they may need later entries.
  private var arrivals = CircularBuffer<Entry>()
  private var serial: UInt64 = 0
  /// The lane of the newest query that has run, its serial, and the highest one that has run in any other lane.
  private var newest: (lane: Lane?, serial: UInt64, elsewhere: UInt64) = (nil, 0, 0)
  private(set) var count = 0
  /// The number of queries that ran after a later one of another lane.
  private(set) var delayed: UInt64 = 0

  /// The number of lanes and addresses in memory.
  var partyCount: Int { lanes.count + addresses.count }

  /// Adds a query, or returns `false` if its sender holds too much of the queue.
  ///
  /// The limit falls with the free space, so that the busiest senders always leave some. One lane can hold a quarter
  /// of the queue, and one address half.
  mutating func add(_ query: Query, from sender: QuerySender) -> Bool {
    if partyCount >= sweepAt { sweep() }
    let key =
      sender.account.map(LaneKey.account)
      ?? .anonymous(sender.address, isLinearizable: query.isLinearizable)
    let lane = lanes.value(for: key, or: Lane())
    let address = addresses.value(for: sender.address, or: Address())
    guard max(address.count, lane.count) + 2 * lane.count < Self.countMax - count else {
      return false
    }
    (count, serial) = (count + 1, serial + 1)
    lane.count += 1
    address.count += 1
    arrivals.append(Entry(query: query, serial: serial, lane: lane, address: address))
    return true
  }

  /// Passes the next query that needs no entries after `index` to `execute`, which returns the time that it took.
  /// Returns `false` if there is none.
  mutating func run(upTo index: UInt64, _ execute: (Query) -> Int64) -> Bool {
    while let entry = arrivals.first, entry.query.index <= index {
      arrivals.removeFirst()
      admit(entry)
    }
    while let party = turns.next() {
      switch party {
      case .lane(let lane): passToAddress(lane)
      case .address(let address):
        guard let entry = address.turns.next() else {
          preconditionFailure("an idle address has a turn")
        }
        charge(entry, min(max(1, execute(entry.query)), Self.costMax))
        return true
      }
    }
    return false
  }

  private mutating func admit(_ entry: Entry) {
    let lane = entry.lane
    lane.append(entry)
    guard !lane.isActive else { return }
    lane.isActive = true
    lane.time = max(lane.time, turns.now - (entry.query.isLinearizable ? Self.lead : 0))
    lane.timeAtAddress = max(lane.timeAtAddress, lane.address?.turns.now ?? 0)
    turns.add(.lane(lane), at: lane.time)
  }

  /// Lets a lane's next query wait for its address.
  private mutating func passToAddress(_ lane: Lane) {
    let entry = lane.removeNext()
    let address = entry.address
    if lane.address !== address {
      (lane.address, lane.timeAtAddress) = (address, address.turns.now)
    }
    if address.turns.isEmpty {
      address.time = max(address.time, lane.time)
      turns.add(.address(address), at: address.time)
    }
    address.turns.add(entry, at: lane.timeAtAddress)
  }

  private mutating func charge(_ entry: Entry, _ cost: Int64) {
    let (lane, address) = (entry.lane, entry.address)
    count -= 1
    lane.count -= 1
    address.count -= 1
    turns.advance(by: cost)
    address.turns.advance(by: cost)
    address.time += cost
    lane.time = max(lane.time + cost, address.time)
    lane.timeAtAddress += cost
    // The lane comes first, so that it is back at its address for that one's next turn.
    lane.isActive = !lane.isEmpty
    if lane.isActive { turns.add(.lane(lane), at: lane.time) }
    if !address.turns.isEmpty { turns.add(.address(address), at: address.time) }
    countIfDelayed(entry)
  }

  private mutating func countIfDelayed(_ entry: Entry) {
    let elsewhere = newest.lane === entry.lane ? newest.elsewhere : newest.serial
    if elsewhere > entry.serial { delayed += 1 }
    if entry.serial > newest.serial {
      newest = (entry.lane, entry.serial, elsewhere)
    } else if newest.lane !== entry.lane {
      newest.elsewhere = max(newest.elsewhere, entry.serial)
    }
  }

  private mutating func sweep() {
    lanes = lanes.filter { $0.value.count > 0 }
    addresses = addresses.filter { $0.value.count > 0 }
    sweepAt = partyCount + Self.sweepInterval
  }
}

extension FairQueue {
  private enum LaneKey: Hashable {
    case account(AccountID)
    /// Logins are linearizable, so they do not wait behind the market data of their address.
    case anonymous(String, isLinearizable: Bool)
  }

  private enum Party {
    case lane(Lane)
    case address(Address)
  }

  private struct Entry {
    let query: Query
    let serial: UInt64
    let lane: Lane
    let address: Address
  }

  private final class Address {
    var count = 0
    var time = Int64.min
    /// The next query of each lane that has had its turn.
    var turns = Rota<Entry>()
  }

  /// The queries of an account, or the anonymous ones of an address.
  private final class Lane {
    var count = 0
    var time = Int64.min
    /// Whether it waits for a turn, or its next query waits for an address.
    var isActive = false
    /// The address of its latest query, and its virtual time among that address's lanes.
    var address: Address?
    var timeAtAddress: Int64 = 0
    /// First and later steps alternate, so that long reads and short ones do not hold each other up.
    private var steps = (first: Line(), later: Line())
    private var wasFirstStep = false

    var isEmpty: Bool { steps.first.isEmpty && steps.later.isEmpty }

    func append(_ entry: Entry) {
      if entry.query.isContinuation { steps.later.append(entry) } else { steps.first.append(entry) }
    }

    func removeNext() -> Entry {
      let mayStart = !steps.first.isEmpty && steps.later.count < FairQueue.unfinishedMax
      wasFirstStep = steps.later.isEmpty || !wasFirstStep && mayStart
      return wasFirstStep ? steps.first.removeFirst() : steps.later.removeFirst()
    }
  }

  /// A queue that gives back the memory of a burst.
  private struct Line {
    private var entries = CircularBuffer<Entry>(initialCapacity: 2)

    var isEmpty: Bool { entries.isEmpty }
    var count: Int { entries.count }

    mutating func append(_ entry: Entry) { entries.append(entry) }

    mutating func removeFirst() -> Entry {
      defer { if entries.isEmpty, entries.capacity > keptCapacity { self = Line() } }
      return entries.removeFirst()
    }
  }
}

/// The capacity that an idle party may keep.
private let keptCapacity = 16

/// Waiting parties in the order of their virtual times, and of their arrival among equals.
private struct Rota<Party> {
  /// The earliest is last.
  private var waiting: [(time: Int64, party: Party)] = []
  /// The virtual time at which a party without debt starts.
  private(set) var now: Int64 = 0

  var isEmpty: Bool { waiting.isEmpty }

  mutating func add(_ party: Party, at time: Int64) {
    waiting.insert((time, party), at: waiting.partitionPoint { $0.time > time })
  }

  mutating func next() -> Party? {
    guard let (time, party) = waiting.popLast() else { return nil }
    now = max(now, time)
    if waiting.isEmpty, waiting.capacity > keptCapacity { waiting = [] }
    return party
  }

  /// Moves on by a little less than each party's share of `cost`. A newcomer thus goes before the party that has just
  /// run, but a stream of newcomers cannot keep it waiting.
  mutating func advance(by cost: Int64) {
    let parties = Int64(waiting.count + 2)
    now += (cost + remainder) / parties
    remainder = (cost + remainder) % parties
  }

  /// The time that is too short to divide among the parties.
  private var remainder: Int64 = 0
}

extension Dictionary {
  fileprivate mutating func value(for key: Key, or make: @autoclosure () -> Value) -> Value {
    if let known = self[key] { return known }
    let value = make()
    self[key] = value
    return value
  }
}
