// swift-tools-version: 6.2
//
// One target per module. Imports between modules go in one direction; TidyTests enforces this
// because SwiftPM does not. See docs/internals/architecture.md.

import Foundation
import PackageDescription

/// Whether the package is in another package's build directory, and not merely below a directory with that name.
let isCheckout =
  Context.packageDirectory.split(separator: "/").dropLast().last == "checkouts"
  && FileManager.default.fileExists(
    atPath: Context.packageDirectory + "/../../workspace-state.json")

/// Whether the package is being built as a dependency. SwiftPM then evaluates the manifest twice:
/// in "/" before the checkout exists, and again in the checkout. Castle's own scripts always set the variable.
let isDependency =
  Context.environment["CASTLE_TARGETS"] == nil && (Context.packageDirectory == "/" || isCheckout)

/// Tests use `@testable` imports against the release build, which is the one that ships. SwiftPM
/// may reject unsafe flags in a dependency.
let testable: [SwiftSetting] =
  isDependency ? [] : [.unsafeFlags(["-enable-testing"], .when(configuration: .release))]

/// For the single-threaded simulator, where exclusivity checks take a seventh of the run time.
let singleThreaded: [SwiftSetting] = [.unsafeFlags(["-enforce-exclusivity=unchecked"])]

/// Optimising the test code takes many times longer than running it unoptimised. The modules under
/// test are still optimised. Without the second flag, the compiler reads the code twice.
let unoptimised: [SwiftSetting] = [
  .unsafeFlags(["-Onone", "-no-emit-module-separately-wmo"], .when(configuration: .release))
]

/// SwiftPM always indexes test code, to find the tests. It does not need the imported modules for that.
let ownIndex: [SwiftSetting] = [.unsafeFlags(["-index-ignore-system-modules"])]

/// For the programs that the demo and `make test` use only lightly. `scripts/build.sh --demo` sets the variable.
let tool = Context.environment["CASTLE_UNOPTIMISED_TOOLS"] == nil ? [] : unoptimised

let strict: [SwiftSetting] =
  [.treatAllWarnings(as: .error), .enableUpcomingFeature("ExistentialAny")] + testable

let nioHTTP: [Target.Dependency] = [
  .product(name: "NIOCore", package: "swift-nio"),
  .product(name: "NIOPosix", package: "swift-nio"),
  .product(name: "NIOHTTP1", package: "swift-nio"),
]

let nio: [Target.Dependency] =
  nioHTTP + [
    .product(name: "NIOTLS", package: "swift-nio"),
    .product(name: "NIOSSL", package: "swift-nio-ssl"),
  ]

let webSocket = Target.Dependency.product(name: "NIOWebSocket", package: "swift-nio")
let arguments = Target.Dependency.product(name: "ArgumentParser", package: "swift-argument-parser")
let logging = Target.Dependency.product(name: "Logging", package: "swift-log")
let histogram = Target.Dependency.product(name: "Histogram", package: "hdrhistogram-swift")

func module(
  _ name: String, _ dependencies: [Target.Dependency], _ settings: [SwiftSetting] = []
) -> Target {
  .target(name: name, dependencies: dependencies, swiftSettings: strict + settings)
}

func executable(
  _ name: String, _ folder: String, _ dependencies: [Target.Dependency],
  _ settings: [SwiftSetting] = []
) -> Target {
  .executableTarget(
    name: name, dependencies: dependencies, path: "Sources/\(folder)",
    swiftSettings: strict + settings)
}

func tests(_ name: String, _ dependencies: [Target.Dependency]) -> Target {
  .testTarget(
    name: "\(name)Tests", dependencies: dependencies, exclude: fixtures[name] ?? [],
    swiftSettings: strict + unoptimised + ownIndex)
}

/// Test fixtures that are read by path and excluded from the build.
let fixtures: [String: [String]] = [
  "Schema": ["Golden"], "Engine": ["Scenarios", "README.md"], "Raft": ["Scenarios"],
  "Simulator": ["README.md"],
]

let package = Package(
  name: "castle",
  products: [
    .executable(name: "exnode", targets: ["exnode"]),
    .executable(name: "exctl", targets: ["exctl"]),
    .executable(name: "exbench", targets: ["exbench"]),
    .executable(name: "excustody", targets: ["excustody"]),
    .library(name: "CastleEngine", targets: ["CastleEngine"]),
    .library(name: "castle-match", type: .dynamic, targets: ["Match"]),
    .executable(name: "exsim", targets: ["exsim"]),
  ],
  // Exact versions, so that every build of a release has the same SwiftNIO and BoringSSL. The packages that these
  // five depend on are not pinned.
  dependencies: [
    .package(url: "https://github.com/apple/swift-nio", exact: "2.101.2"),
    .package(url: "https://github.com/apple/swift-nio-ssl", exact: "2.37.6"),
    .package(url: "https://github.com/apple/swift-argument-parser", exact: "1.8.2"),
    .package(url: "https://github.com/apple/swift-log", exact: "1.16.2"),
    .package(url: "https://github.com/HdrHistogram/hdrhistogram-swift", exact: "0.2.0"),
  ],
  targets: [
    .systemLibrary(name: "CRocksDB", pkgConfig: "rocksdb", providers: [.apt(["librocksdb-dev"])]),
    .systemLibrary(name: "COpenSSL", pkgConfig: "libcrypto", providers: [.apt(["libssl-dev"])]),
    .systemLibrary(name: "CArgon2", pkgConfig: "libargon2", providers: [.apt(["libargon2-dev"])]),
    .systemLibrary(name: "CQR", pkgConfig: "libqrencode", providers: [.apt(["libqrencode-dev"])]),
    .systemLibrary(name: "CPCRE2", pkgConfig: "libpcre2-8", providers: [.apt(["libpcre2-dev"])]),
    .systemLibrary(
      name: "CCurl", pkgConfig: "libcurl", providers: [.apt(["libcurl4-openssl-dev"])]),
    .systemLibrary(
      name: "CSecp256k1", pkgConfig: "libsecp256k1", providers: [.apt(["libsecp256k1-dev"])]),
    .systemLibrary(name: "CExpat", pkgConfig: "expat", providers: [.apt(["libexpat1-dev"])]),
    .systemLibrary(name: "CCSV", providers: [.apt(["libcsv-dev"])]),
    .target(name: "CMatch"),
    .target(name: "CRocksCheck"),
    .target(name: "CLinux"),
    .target(name: "CGzip", linkerSettings: [.linkedLibrary("z")]),
    .target(name: "CWeb"),

    module("Wire", ["CLinux", "COpenSSL"]),
    module("Support", ["Wire", "CGzip", "COpenSSL"]),
    module("Raft", ["Wire"]),
    module("Schema", ["Wire"]),
    module("Engine", ["Schema", "Wire"]),
    module("Market", ["Schema", "Wire"]),
    module("CastleEngine", ["Engine", "Schema"]),
    module("Match", ["Engine", "CMatch"]),
    module("Replica", ["Raft", "Engine", "Schema", "Wire"]),
    module("Disk", ["Support", "Wire", "CLinux"]),
    module("Storage", ["Disk", "Raft", "Support", "Wire", "CRocksDB", "CRocksCheck", "CLinux"]),
    module("Reserves", ["Schema", "Wire"]),
    module("Remote", ["Disk", "Support", "Wire", "CCurl"]),
    module(
      "Gateway", ["Market", "Schema", "Support", "Wire", "COpenSSL", "CArgon2", "CQR", "CPCRE2"]),
    module("BinanceAPI", ["Gateway", "Reserves", "Market", "Schema", "Support", "Wire"]),
    module("FIX", ["BinanceAPI", "Gateway", "Market", "Schema", "Support", "Wire"]),
    module("CustomerAPI", ["Gateway", "Market", "Schema", "Support", "Wire"]),
    module("Banking", ["Gateway", "Schema", "Support", "Wire", "CExpat", "CCSV"]),
    module(
      "Admin", ["Banking", "Gateway", "Replica", "Raft", "Market", "Schema", "Support", "Wire"]),
    module(
      "Simulator", ["Replica", "Storage", "Disk", "Raft", "Engine", "Schema", "Wire"],
      singleThreaded),
    executable("exsim", "exsim", ["Simulator"]),
    executable(
      "exnode", "Node",
      [
        "Replica", "Raft", "Schema", "Market", "Storage", "Gateway", "Admin", "Wire", "CLinux",
        "CWeb", "COpenSSL", "Remote", "BinanceAPI", "CustomerAPI", "FIX", "Support", "Disk",
        "Reserves",
      ] + nio + [arguments, logging]),
    executable(
      "exctl", "ctl",
      [
        "Storage", "Gateway", "Admin", "Market", "Replica", "Raft", "Schema", "Wire", "Remote",
        "Support", "Disk", "Reserves", "Banking", "CLinux", arguments,
      ], tool),
    executable(
      "exbench", "Bench",
      [
        "Admin", "Replica", "Raft", "Storage", "Disk", "Market", "Schema", "Support", "Wire",
        "Engine", "CLinux", "CMatch", "COpenSSL",
      ] + nio + [webSocket, arguments, histogram], tool),
    executable(
      "excustody", "Custody",
      ["Disk", "Remote", "Support", "Wire", "CLinux", "COpenSSL", "CSecp256k1", arguments]
        + nioHTTP,
      tool),

    .target(
      name: "TestSupport", dependencies: ["Wire"], path: "Tests/Support", swiftSettings: strict),
    .target(
      name: "DiskSupport", dependencies: ["Disk", "Wire"], path: "Tests/DiskSupport",
      swiftSettings: strict),
    // Optimised, unlike the tests, which would otherwise spend most of their time in these reference models.
    .target(
      name: "EngineSupport", dependencies: ["Engine", "Schema", "Wire", "TestSupport"],
      path: "Tests/EngineSupport", swiftSettings: strict),
    tests("Wire", ["Wire", "TestSupport"]),
    tests("Support", ["Support", "Wire", "TestSupport"]),
    tests("Raft", ["Raft", "Wire", "TestSupport"]),
    tests("Engine", ["Engine", "Market", "Schema", "Wire", "TestSupport", "EngineSupport"]),
    tests("Market", ["Market", "Engine", "Schema", "Storage", "Wire", "TestSupport"]),
    tests(
      "Replica",
      ["Replica", "Simulator", "Raft", "Engine", "Schema", "Storage", "Wire", "TestSupport"]),
    tests("Disk", ["Disk", "Support", "Wire", "TestSupport"]),
    tests("Storage", ["Storage", "Disk", "Raft", "Wire", "TestSupport", "DiskSupport"]),
    tests("Banking", ["Banking", "Gateway", "Schema", "Support", "Wire", "TestSupport"]),
    tests("Remote", ["Remote", "Support", "Wire"]),
    tests(
      "Gateway",
      [
        "Gateway", "BinanceAPI", "CustomerAPI", "Admin", "Support", "Replica", "Raft", "Market",
        "Engine", "Schema", "Storage", "Wire",
        "COpenSSL", "FIX", "Reserves", "TestSupport",
      ]),
    tests(
      "Simulator",
      ["Simulator", "Replica", "Storage", "Raft", "Engine", "Schema", "Wire", "TestSupport"]),
    tests("Schema", ["Schema", "Wire", "TestSupport"]),
    tests(
      "Node",
      [
        "exnode", "Gateway", "BinanceAPI", "CustomerAPI", "Admin", "Replica", "Raft", "Market",
        "Engine", "Schema", "Storage", "Remote", "Support", "Wire", "TestSupport",
      ] + nio + [.product(name: "NIOEmbedded", package: "swift-nio"), arguments, logging]),
    tests(
      "Ctl",
      [
        "exctl", "Gateway", "Admin", "Replica", "Raft", "Market", "Schema", "Storage", "Remote",
        "Support", "Wire", "TestSupport",
      ]),
    tests(
      "Custody", ["excustody", "Remote", "Disk", "Support", "Wire", "TestSupport", "DiskSupport"]),
    tests("Tidy", []),
  ],
  swiftLanguageModes: [.v6],
  cLanguageStandard: .c11,
  cxxLanguageStandard: .cxx17
)

/// Removes every target that the named ones do not need, and the products of the removed targets.
@MainActor func keep(_ names: [String]) {
  var needed = Set<String>()
  var unvisited = names
  while let name = unvisited.popLast() {
    guard needed.insert(name).inserted else { continue }
    for case .byNameItem(let dependency, _) in package.targets.first(where: { $0.name == name })?
      .dependencies ?? []
    {
      unvisited.append(dependency)
    }
  }
  package.targets.removeAll { !needed.contains($0.name) }
  package.products.removeAll { product in
    let targets =
      (product as? Product.Library)?.targets ?? (product as? Product.Executable)?.targets
    return !needed.isSuperset(of: targets ?? [])
  }
}

if isDependency {
  // Dependents get only the engine, which avoids extra downloads and module name collisions.
  keep(["CastleEngine", "Match"])
  package.dependencies = []
} else if let names = Context.environment["CASTLE_TARGETS"], !names.isEmpty {
  // SwiftPM builds one product or all of them, and links all test targets into one bundle. The scripts select
  // several products, or one test target, with this variable.
  keep(names.split(separator: " ").map(String.init))
}
