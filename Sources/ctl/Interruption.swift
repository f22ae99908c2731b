// Interruption: postpones SIGINT and SIGTERM, so that a command can clean up first.

import Glibc
import Synchronization

/// The signal that has interrupted the process, or 0. A dispatch source would lose one that arrives as the work ends.
private let received = Atomic<Int32>(0)

/// Records the signals instead of ending the process, until `end` is called.
struct Interruption {
  private let handlers: [(number: Int32, previous: sig_t?)]

  init() {
    // A signal handler must not be the first to use the variable, because that initialises it.
    _ = received.load(ordering: .relaxed)
    handlers = [SIGINT, SIGTERM].map { number in
      let previous = signal(number) {
        // A second signal ends a cleanup that hangs.
        if received.exchange($0, ordering: .relaxed) != 0 { _exit(128 + $0) }
      }
      return (number, previous)
    }
  }

  /// The signal that has arrived, if any.
  static var pending: Int32? {
    let number = received.load(ordering: .relaxed)
    return number == 0 ? nil : number
  }

  /// Restores the previous handlers, and ends the process if a signal has arrived.
  func end() {
    for (number, previous) in handlers { signal(number, previous) }
    guard let number = Self.pending else { return }
    // systemd counts an exit code as a failure, but not the signal. The first process of a container ignores it.
    raise(number)
    _exit(128 + number)
  }
}
