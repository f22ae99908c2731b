// ChildTest: runs one test in a process that can be killed.

import Glibc
import Testing

enum ChildTest {
  /// Starts this test binary as a child process that runs only the test `name`.
  ///
  /// - Parameter variable: an environment variable for the child, as `NAME=value`.
  static func start(_ name: String, _ variable: String) throws -> pid_t {
    let arguments = [
      "/proc/self/exe", "--testing-library", "swift-testing", "--filter",
      name,
    ]
    let environment = [variable]
    var actions = posix_spawn_file_actions_t()
    posix_spawn_file_actions_init(&actions)
    defer { posix_spawn_file_actions_destroy(&actions) }
    // The child is killed, so its report would look like that of an unfinished test.
    for stream in [STDOUT_FILENO, STDERR_FILENO] {
      posix_spawn_file_actions_addopen(&actions, stream, "/dev/null", O_WRONLY, 0)
    }
    var child: pid_t = 0
    let code = withStrings(arguments) { arguments in
      withStrings(environment + inherited()) { environment in
        posix_spawn(&child, "/proc/self/exe", &actions, nil, arguments, environment)
      }
    }
    try #require(code == 0, "posix_spawn: errno \(code)")
    return child
  }

  private static func inherited() -> [String] {
    let names: [String] = ["PATH", "LD_LIBRARY_PATH", "HOME"]
    return names.compactMap { name in
      getenv(name).map { "\(name)=\(String(cString: $0))" }
    }
  }

  private static func withStrings<R>(
    _ strings: [String], _ body: ([UnsafeMutablePointer<CChar>?]) -> R
  ) -> R {
    let copies = strings.map { strdup($0) }
    defer { for copy in copies { free(copy) } }
    return body(copies + [nil])
  }
}
