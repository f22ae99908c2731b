// ProposalQueue: the leader's requests that are waiting to be proposed, or are proposed but not yet
// applied.
//
// Invariants: a request id is in flight (queued or proposed) at most once. The queue stays within
// its count and byte limits, and is empty on followers.
// Not here: the log (Consensus), and duplicates of applied requests (StateMachine).

import Schema

struct ProposalQueue: ~Copyable {
  let countMax: Int
  let bytesMax: Int
  private var queued: [ArraySlice<UInt8>] = []
  private var head = 0
  private var bytes = 0
  private var inFlight: RequestMap

  init(countMax: Int, bytesMax: Int, seed: UInt64 = 0) {
    inFlight = RequestMap(seed: seed)
    self.countMax = countMax
    self.bytesMax = bytesMax
  }

  /// The number of requests waiting to be proposed.
  var count: Int { queued.count - head }

  /// The number of requests that are queued or proposed.
  var inFlightCount: Int { inFlight.count }

  func isInFlight(_ id: RequestID) -> Bool { inFlight[id] != nil }

  /// Appends a request unless it is already in flight. Returns `false` if the queue is full.
  mutating func add(_ id: RequestID, _ request: ArraySlice<UInt8>) -> Bool {
    if isInFlight(id) { return true }
    guard count < countMax, bytes + request.count <= bytesMax else { return false }
    inFlight.insert(id)
    queued.append(request)
    bytes += request.count
    return true
  }

  /// Returns the first requests that fit both limits, and at least one if the queue is not empty.
  /// They stay queued until `drop` is called.
  func batch(countMax: Int, bytesMax: Int) -> ArraySlice<ArraySlice<UInt8>> {
    var end = head
    var size = 0
    while end < queued.count, end - head < countMax {
      size += queued[end].count
      if size > bytesMax, end > head { break }
      end += 1
    }
    return queued[head..<end]
  }

  /// Removes the first `count` requests after they have been proposed.
  mutating func drop(_ count: Int) {
    precondition(head + count <= queued.count, "cannot drop more requests than are queued")
    for request in queued[head..<head + count] { bytes -= request.count }
    head += count
    if head * 2 >= queued.count {
      queued.removeFirst(head)
      head = 0
    }
  }

  /// Records that a request was applied and is no longer in flight.
  mutating func applied(_ id: RequestID) { inFlight.remove(id) }

  mutating func removeAll() {
    queued.removeAll()
    head = 0
    bytes = 0
    inFlight.removeAll()
  }
}
