// A bounded queue between threads, with one wake-up per batch.
//
// Invariants: a full inbox rejects items rather than blocking the sender; the receiver takes all
// items at once, in order.
// Not here: the message types (CoreEvents).

import CLinux
import Glibc

/// A queue with many senders and one receiver. Nothing spins: the receiver sleeps on a semaphore, because waking
/// from a condition variable takes one more system call.
final class Inbox<Item: Sendable>: @unchecked Sendable {  // every member is guarded by `mutex`
  private let mutex = UnsafeMutablePointer<pthread_mutex_t>.allocate(capacity: 1)
  /// A sender posts when it clears `waiting`. A post that comes after a timeout only causes another check.
  private let wakeUp = UnsafeMutablePointer<sem_t>.allocate(capacity: 1)
  private var items: [Item] = []
  private var waiting = false
  private let capacity: Int

  /// `capacity` limits `offer` but not `post`.
  init(capacity: Int) {
    self.capacity = capacity
    pthread_mutex_init(mutex, nil)
    sem_init(wakeUp, 0, 0)
  }

  deinit {
    sem_destroy(wakeUp)
    pthread_mutex_destroy(mutex)
    wakeUp.deallocate()
    mutex.deallocate()
  }

  /// Adds an item unless the queue is full. Use for work that a client or peer can retry.
  func offer(_ item: Item) -> Bool {
    pthread_mutex_lock(mutex)
    let taken = items.count < capacity
    if taken { items.append(item) }
    finishAdding()
    return taken
  }

  /// Adds as many items as fit, with one wake-up, and returns their number.
  func offer(contentsOf more: [Item]) -> Int {
    pthread_mutex_lock(mutex)
    let taken = min(more.count, max(0, capacity - items.count))
    items.append(contentsOf: more.prefix(taken))
    finishAdding()
    return taken
  }

  /// Adds an item regardless of capacity. Use only where the number of items is bounded elsewhere.
  func post(_ item: Item) {
    pthread_mutex_lock(mutex)
    items.append(item)
    finishAdding()
  }

  /// Adds items regardless of capacity, with one wake-up.
  func post(contentsOf more: [Item]) {
    guard !more.isEmpty else { return }
    pthread_mutex_lock(mutex)
    items.append(contentsOf: more)
    finishAdding()
  }

  /// The number of queued items.
  var count: Int {
    pthread_mutex_lock(mutex)
    defer { pthread_mutex_unlock(mutex) }
    return items.count
  }

  /// Waits until there is an item or the monotonic clock passes `deadline` (microseconds; `nil`: no limit), and swaps
  /// all items into `batch`, which must be empty.
  func take(into batch: inout [Item], until deadline: Int64?) {
    precondition(batch.isEmpty, "the last batch was not finished")
    pthread_mutex_lock(mutex)
    while items.isEmpty {
      waiting = true
      pthread_mutex_unlock(mutex)
      let result = deadline.map { cl_wait_until(wakeUp, $0) } ?? sem_wait(wakeUp)
      let isLate = result != 0 && errno == ETIMEDOUT
      pthread_mutex_lock(mutex)
      if isLate { break }
    }
    waiting = false
    swap(&items, &batch)
    pthread_mutex_unlock(mutex)
  }

  private func finishAdding() {
    let wake = waiting
    waiting = false
    pthread_mutex_unlock(mutex)
    if wake { sem_post(wakeUp) }
  }
}
