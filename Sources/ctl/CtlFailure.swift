// CtlFailure: how a command of exctl fails: one line, and an exit code that scripts can use.

import Remote

/// The exit codes. They are part of the interface: add, never renumber. Wrong usage is 64 (ArgumentParser's).
enum ExitStatus {
  /// The cluster refused, the check failed, or the outcome is unknown.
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
  /// The name that the node gave to the reason of its refusal. Nodes of release 0.1 give none.
  let refusal: String?
  /// The same may succeed later, without anybody's doing.
  let passes: Bool

  init(
    _ description: String, code: Int32 = ExitStatus.failed, refusal: String? = nil,
    passes: Bool = false
  ) {
    self.passes = passes || code == ExitStatus.unreachable
    self.description = description
    self.code = code
    self.refusal = refusal
  }
}

/// The result of a call to a bucket, or its failure as that of the command.
func reporting<Value>(_ call: @autoclosure () throws -> Value) throws(CtlFailure) -> Value {
  do { return try call() } catch {
    throw CtlFailure(error as? BucketFailure ?? BucketFailure("\(error)"))
  }
}

extension CtlFailure {
  init(_ failure: BucketFailure) {
    self.init(
      failure.description, code: failure.isUnreachable ? ExitStatus.unreachable : ExitStatus.failed,
      passes: failure.passes)
  }
}
