// BugInjector: bug injection, used to prove that the tests detect each bug.
//
// Invariants:
//   * Only tests and the simulator inject bugs.
//   * All copies share one hit counter, so a bug that never ran cannot be mistaken for a detected
//     one.
// Not here: the bugs (RaftBug, EngineBug, ReplicaBug, StorageBug), and the tests that detect them.

import Synchronization

/// The bug injected into a module, if any.
public struct BugInjector<Bug: Equatable & Sendable>: Sendable {
  public let bug: Bug?
  @usableFromInline let counter: RunCounter?

  /// - Parameter bug: The bug to inject, or `nil` for none.
  public init(_ bug: Bug? = nil) {
    self.bug = bug
    counter = bug == nil ? nil : RunCounter()
  }

  /// Returns whether `bug` is injected, and counts a hit if so. Call it only where the bug would
  /// change the behaviour.
  @inlinable @inline(__always)
  public func has(_ bug: Bug) -> Bool {
    guard let counter, self.bug == bug else { return false }
    counter.add()
    return true
  }

  /// The number of times the buggy branch ran.
  public var runs: Int { counter?.runs ?? 0 }
}

@usableFromInline
final class RunCounter: Sendable {
  private let count = Atomic(0)

  var runs: Int { count.load(ordering: .relaxed) }

  @usableFromInline func add() { count.add(1, ordering: .relaxed) }
}
