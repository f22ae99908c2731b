// ImportTests: imports between modules go one way, and pure modules import nothing that can do I/O.
//
// docs/internals/architecture.md describes the modules. The package manager does not enforce the
// import rules, because a transitive import compiles.

import Testing

@Suite struct ImportTests {
  /// The imports allowed in each module. Unlisted modules (test support) are unrestricted.
  static let allowed: [String: Set<String>] = [
    "Wire": ["CLinux", "COpenSSL", "Synchronization"],
    "Support": ["Wire", "CGzip", "COpenSSL", "Synchronization"],
    "Raft": ["Wire"],
    "Schema": ["Wire", "Synchronization"],
    "Engine": ["Schema", "Wire"],
    "Market": ["Schema", "Wire", "Synchronization"],
    "CastleEngine": ["Engine", "Schema"],
    "Match": ["Engine", "CMatch"],
    "Replica": ["Raft", "Engine", "Schema", "Wire"],
    "Disk": ["Support", "Wire", "CLinux", "Glibc", "Synchronization"],
    "Reserves": ["Schema", "Wire"],
    "Storage": [
      "Disk", "Raft", "Support", "Wire", "CRocksDB", "CRocksCheck", "CLinux", "Glibc",
      "Synchronization",
    ],
    "Remote": ["Disk", "Support", "Wire", "CCurl", "Glibc", "Synchronization"],
    "Simulator": ["Replica", "Storage", "Disk", "Raft", "Engine", "Schema", "Wire", "Glibc"],
    "exsim": ["Simulator", "Glibc"],
    "Gateway": [
      "Market", "Schema", "Support", "Wire", "COpenSSL", "CArgon2", "CQR", "CPCRE2",
      "Synchronization", "Swift",
    ],
    "BinanceAPI": [
      "Gateway", "Reserves", "Market", "Schema", "Support", "Wire", "Synchronization",
    ],
    "FIX": ["BinanceAPI", "Gateway", "Market", "Schema", "Support", "Wire", "Synchronization"],
    "CustomerAPI": ["Gateway", "Market", "Schema", "Support", "Wire", "Synchronization"],
    "Banking": ["Gateway", "Schema", "Support", "Wire", "CExpat", "CCSV"],
    "Admin": [
      "Banking", "Gateway", "Support", "Replica", "Raft", "Market", "Schema", "Wire",
      "Synchronization",
    ],
    "Node": [
      "Replica", "Raft", "Schema", "Market", "Storage", "Gateway", "Admin", "Wire", "CLinux",
      "CWeb", "Remote", "BinanceAPI", "CustomerAPI", "FIX", "Support",
      "Glibc", "Synchronization", "Dispatch", "ArgumentParser", "Logging", "NIOCore", "NIOPosix",
      "NIOHTTP1", "Disk", "Reserves", "NIOConcurrencyHelpers", "NIOTLS", "NIOSSL",
      "COpenSSL",
    ],
    "ctl": [
      "Storage", "Gateway", "Admin", "Market", "Replica", "Raft", "Schema", "Wire", "Remote",
      "Support", "Disk", "Reserves", "Banking", "CLinux",
      "Glibc", "Synchronization", "Dispatch", "ArgumentParser",
    ],
    "Custody": [
      "Disk", "Remote", "Support", "Wire", "Glibc", "Synchronization", "ArgumentParser",
      "NIOCore", "NIOPosix", "NIOHTTP1", "COpenSSL", "CSecp256k1", "CLinux",
    ],
    "Bench": [
      "Replica", "Raft", "Storage", "Disk", "Market", "Schema", "Support", "Wire", "CMatch",
      "Admin", "Engine", "CLinux", "COpenSSL", "Glibc",
      "Synchronization", "Dispatch", "ArgumentParser", "Histogram", "NIOCore", "NIOPosix",
      "NIOHTTP1", "NIOWebSocket", "NIOSSL",
    ],
  ]

  /// The modules that must not import FoundationEssentials, because they are deterministic or part of the libraries.
  static let withoutFoundation: Set<String> = [
    "Wire", "Schema", "Raft", "Engine", "Market", "Replica", "CastleEngine", "Match",
  ]

  @Test func `each module has only allowed imports`() {
    var violations: [String] = []
    for file in Source.files([".swift"], under: "Sources") {
      guard let allowed = Self.allowed[file.module] else {
        violations.append("\(file): add module \(file.module) to ImportTests.allowed")
        continue
      }
      for (number, line) in file.lines.enumerated() {
        let words = line.split(separator: " ")
        guard let at = words.firstIndex(of: "import"), at <= 1, !line.hasPrefix("//") else {
          continue
        }
        let imported = words.last.map { $0.split(separator: ".")[0] } ?? ""
        if imported == "FoundationEssentials", !Self.withoutFoundation.contains(file.module) {
          continue
        }
        if !allowed.contains(String(imported)) {
          violations.append("\(file):\(number + 1): \(file.module) may not import \(imported)")
        }
      }
    }
    #expect(violations.isEmpty, "\(violations.joined(separator: "\n"))")
  }

  @Test func `the C interface does not implement its own order book`() {
    let banned = [
      "Level", "Slab", "Dictionary", "Array", "[UInt64", "[Int64", ": [", "sorted", "queue(",
    ]
    var violations: [String] = []
    for file in Source.files([".swift"], under: "Sources/Match") {
      for (number, line) in file.lines.enumerated() {
        let code = Source.code(line)
        for word in banned where code.contains(word) {
          violations.append("\(file):\(number + 1): \(word) is not allowed in this module")
        }
      }
    }
    #expect(violations.isEmpty, "\(violations.joined(separator: "\n"))")
  }

  @Test func `deterministic modules use no floating point, async or clock`() {
    let banned = ["Double", "Float", "async", "await", "Date()", "ContinuousClock", "SystemRandom"]
    var violations: [String] = []
    for module in ["Wire", "Schema", "Raft", "Engine", "Market", "Replica"] {
      for file in Source.files([".swift"], under: "Sources/\(module)") {
        for (number, line) in file.lines.enumerated() {
          let code = Source.code(line)
          for word in banned where code.contains(word) {
            violations.append("\(file):\(number + 1): \(word) is not allowed in this module")
          }
        }
      }
    }
    #expect(violations.isEmpty, "\(violations.joined(separator: "\n"))")
  }
}
