// SimNetwork: the messages in flight and the state of each one-way link between two nodes.
//
// Not here: sending and delivery (World+Network), network faults (World+Faults).

import Replica
import Wire

/// A message in flight.
struct InFlightMessage {
  var from: Int
  var to: Int
  /// The receiver's boot number when the message was sent.
  var boot: Int
  var message: PeerMessage
}

/// The simulated network. One-way links are indexed by `World.pair`.
struct SimNetwork {
  var chance: SeededRandom
  var flights: [InFlightMessage?] = []
  var freeFlights: [Int] = []
  /// The number of faults that are blocking each link.
  var blocked: [Int]
  var linked: [Bool]
  var clogged: [Int64]
  var lastArrival: [Int64]
  /// The delay of each link between regions.
  var distances: [Int64]
  /// The time at which each pair of nodes retries after a rejected handshake.
  var retryAt: [Int64]
  var extraLoss = 0
  var extraRepeat = 0
  var extraDelay: Int64 = 0
  var scattered = false
  /// For each node, the number of faults that make it unreachable for clients.
  var unreachable: [Int]
  /// A possibly deposed leader to which clients send their reads, and the time when they stop.
  var lure: (position: Int, until: Int64) = (0, 0)

  init(machines: Int, chance: SeededRandom) {
    self.chance = chance
    let pairs = machines * machines
    blocked = Array(repeating: 0, count: pairs)
    linked = Array(repeating: false, count: pairs)
    clogged = Array(repeating: 0, count: pairs)
    lastArrival = Array(repeating: 0, count: pairs)
    distances = Array(repeating: 0, count: pairs)
    retryAt = Array(repeating: 0, count: pairs)
    unreachable = Array(repeating: 0, count: machines)
  }
}
