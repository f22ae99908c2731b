// The process's open file limit, and the share of it that client connections may use.
//
// Failing to open a log file or table is fatal, so some descriptors are reserved for the node.
// Not here: connection limits (HTTPLimits, WebSocketLimits).

import Glibc

/// Access to `RLIMIT_NOFILE`.
enum FileLimit {
  private static let wanted: rlim_t = 65_536
  /// The minimum of descriptors reserved for the log, the state store, snapshots and peers.
  private static let reserved = 1024

  /// Raises the limit as far as allowed, because the usual default of 1024 is too low.
  ///
  /// - Returns: the number of descriptors left for client connections, at least half of the limit.
  static func raise() -> Int {
    let files = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
    var limit = rlimit()
    guard getrlimit(files, &limit) == 0 else { return reserved / 2 }
    var raised = limit
    raised.rlim_cur = max(limit.rlim_cur, min(limit.rlim_max, wanted))
    let isRaised = setrlimit(files, &raised) == 0
    // Cap an unlimited value so that later arithmetic cannot overflow.
    let open = min(Int(clamping: isRaised ? raised.rlim_cur : limit.rlim_cur), 1 << 30)
    return clientShare(of: open)
  }

  /// Returns how many of `limit` descriptors clients may use. The reserve grows with the limit,
  /// because each segment file holds a descriptor, and a second one while a snapshot is created.
  static func clientShare(of limit: Int) -> Int { limit - min(max(reserved, limit / 8), limit / 2) }

  /// Returns how many sockets of one port may be waiting for admission, or being rejected. They
  /// come out of the reserve, in addition to the clients' `connections`.
  static func unadmittedMax(connections: Int) -> Int { min(256, connections / 16) }

  /// The current limit; 0 if it cannot be read.
  static var current: UInt64 {
    var limit = rlimit()
    let files = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
    return getrlimit(files, &limit) == 0 ? UInt64(limit.rlim_cur) : 0
  }

  /// The number of open descriptors; 0 if /proc cannot be read. Slow when there are many.
  static var open: Int {
    guard let folder = opendir("/proc/self/fd") else { return 0 }
    defer { closedir(folder) }
    var count = 0
    while readdir(folder) != nil { count += 1 }
    // Exclude ".", ".." and the descriptor of the directory itself.
    return max(0, count - 3)
  }
}
