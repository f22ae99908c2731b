// MatchLibrary: a dynamically loaded matching engine that implements the benchmark's C interface.
//
// Not here: the timed loop (CMatch), validating the reports (the benchmark's own harness).

import ArgumentParser
import CMatch
import Glibc

struct MatchLibrary {
  let path: String
  private var functions = cm_library()

  /// Loads the shared library at `path`.
  ///
  /// - Throws: `ValidationError` if the library cannot be loaded or a function is missing.
  init(path: String) throws {
    guard let handle = dlopen(path, RTLD_NOW | RTLD_LOCAL) else {
      throw ValidationError(String(cString: dlerror()))
    }
    self.path = path
    func symbol<T>(_ name: String, _: T.Type) throws -> T {
      guard let address = dlsym(handle, name) else {
        throw ValidationError("\(path) does not export \(name)")
      }
      return unsafeBitCast(address, to: T.self)
    }
    functions.`init` = try symbol("engine_init", type(of: functions.`init`))
    functions.on_new_order = try symbol("engine_on_new_order", type(of: functions.on_new_order))
    functions.on_cancel = try symbol("engine_on_cancel", type(of: functions.on_cancel))
    functions.on_modify = try symbol("engine_on_modify", type(of: functions.on_modify))
    functions.shutdown = try symbol("engine_shutdown", type(of: functions.shutdown))
  }

  /// Replays all messages through a fresh engine.
  func run(_ workload: MatchWorkload) -> cm_figures {
    withUnsafePointer(to: functions) {
      cm_replay($0, workload.messages.baseAddress, UInt64(workload.count))
    }
  }
}
