// CtlFailure: the error of a failed command, with a one-line message and an exit code.

import Glibc
import Remote

/// The exit codes. Scripts depend on them, so never renumber them. ArgumentParser exits with 64 for
/// invalid usage.
enum ExitStatus {
  /// The cluster rejected the request, a check failed, or the outcome is unknown.
  static let failed: Int32 = 1
  /// No node could be reached.
  static let unreachable: Int32 = 2

  static let help = """
    Exit codes:
      0   success
      1   rejected, failed or unhealthy; standard error has the reason
      2   no node could be reached
      64  invalid usage
    """
}

/// A failed command.
struct CtlFailure: Error, CustomStringConvertible {
  let description: String
  let code: Int32
  /// The error code in the node's response.
  let errorCode: String?
  /// Whether a retry may succeed without operator action.
  let isTransient: Bool
  /// Whether a file could not be used for a reason that says nothing about its contents, such as its owner.
  var isSystemFailure = false

  init(
    _ description: String, code: Int32 = ExitStatus.failed, errorCode: String? = nil,
    isTransient: Bool = false
  ) {
    self.isTransient = isTransient || code == ExitStatus.unreachable
    self.description = description
    self.code = code
    self.errorCode = errorCode
  }
}

/// Returns the result of a bucket call, and converts its error to a command failure.
func reporting<Value>(_ call: @autoclosure () throws -> Value) throws(CtlFailure) -> Value {
  do { return try call() } catch {
    throw CtlFailure(error as? BucketFailure ?? BucketFailure("\(error)"))
  }
}

extension CtlFailure {
  /// The error code of a request that an object store has denied.
  static let deniedCode = "AccessDenied"
  /// The error code of a stored file that has wrong contents, or that its device cannot read.
  static let corruptCode = "corruptBackup"

  /// Describes the system call that has just failed on `file`.
  init(errnoAt file: String) { self.init("\(file): \(String(cString: strerror(errno)))") }

  init(_ failure: BucketFailure) {
    self.init(
      failure.description, code: failure.isUnreachable ? ExitStatus.unreachable : ExitStatus.failed,
      errorCode: failure.isDenied ? Self.deniedCode : nil, isTransient: failure.isTransient)
  }
}
