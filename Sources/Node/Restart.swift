// Restarts the node by re-executing its binary with the same arguments. This is the only way to
// switch state stores, so start-up is the only code path that opens one.
//
// Not here: preparing the new store (Storage), shutdown (NodeProcess).

import Glibc
import Synchronization

/// Restarts the process in place.
enum Restart {
  /// The signal that the process sends itself to request a restart.
  static let signal = SIGUSR2

  private static let drainedVariable = "CASTLE_DRAINED"
  /// Whether an operator has drained the node. Survives an in-place restart, but not a fresh start.
  static let isDrained = Atomic(getenv(drainedVariable) != nil)

  /// Asks the main thread to stop the node gracefully and restart it. Thread-safe.
  static func request() {
    Shutdown.request(for: .restart)
    kill(getpid(), signal)
  }

  /// Re-executes the binary, which closes all files and sockets and releases locks.
  static func now() -> Never {
    discardRestartSignals()
    closeOnExec()
    var arguments = CommandLine.arguments.map { strdup($0) }
    arguments.append(nil)
    // The main thread may have consumed a stop signal, which the new process would never see.
    guard Shutdown.wanted != .stop else { _exit(0) }
    if isDrained.load(ordering: .relaxed) {
      setenv(drainedVariable, "1", 1)
    } else {
      unsetenv(drainedVariable)
    }
    execve("/proc/self/exe", arguments, environ)
    // The exec failed; leave the restart to the supervisor.
    _exit(75)
  }

  /// Discards pending restart signals, which would survive the exec and trigger another restart.
  private static func discardRestartSignals() {
    var signals = sigset_t()
    sigemptyset(&signals)
    sigaddset(&signals, signal)
    var now = timespec()
    while sigtimedwait(&signals, nil, &now) > 0 {}
  }

  /// Sets close-on-exec on all descriptors except the standard streams.
  private static func closeOnExec() {
    guard let directory = opendir("/proc/self/fd") else { return }
    var numbers: [Int32] = []
    while let entry = readdir(directory) {
      let name = withUnsafePointer(to: &entry.pointee.d_name) { name in
        name.withMemoryRebound(to: CChar.self, capacity: 256) { String(cString: $0) }
      }
      if let number = Int32(name), number > 2 { numbers.append(number) }
    }
    closedir(directory)
    for number in numbers { _ = fcntl(number, F_SETFD, FD_CLOEXEC) }
  }
}
