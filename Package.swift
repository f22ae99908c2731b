// swift-tools-version: 6.2
//
// One target per module. Imports between modules go in one direction; TidyTests enforces this
// because SwiftPM does not. See docs/internals/architecture.md.

import PackageDescription

/// Whether the package is being built as a dependency. SwiftPM then evaluates the manifest twice:
/// in "/" before the checkout exists, and again in the checkout.
let isDependency =
  Context.packageDirectory == "/" || Context.packageDirectory.contains("/checkouts/")

/// Tests use `@testable` imports against the release build, which is the one that ships. SwiftPM
/// may reject unsafe flags in a dependency.
let testable: [SwiftSetting] =
  isDependency ? [] : [.unsafeFlags(["-enable-testing"], .when(configuration: .release))]

/// For the single-threaded simulator, where exclusivity checks take a seventh of the run time.
let singleThreaded: [SwiftSetting] = [.unsafeFlags(["-enforce-exclusivity=unchecked"])]

/// Optimising the test code takes many times longer than running it unoptimised. The modules under
/// test are still optimised.
let unoptimised: [SwiftSetting] = [
  .unsafeFlags(["-Onone", "-gnone"], .when(configuration: .release))
]

let strict: [SwiftSetting] =
  [.treatAllWarnings(as: .error), .enableUpcomingFeature("ExistentialAny")] + testable

let nioHTTP: [Target.Dependency] = [
  .product(name: "NIOCore", package: "swift-nio"),
  .product(name: "NIOPosix", package: "swift-nio"),
  .product(name: "NIOHTTP1", package: "swift-nio"),
]

let nio: [Target.Dependency] =
  nioHTTP + [
    .product(name: "NIOWebSocket", package: "swift-nio"),
    .product(name: "NIOTLS", package: "swift-nio"),
    .product(name: "NIOSSL", package: "swift-nio-ssl"),
  ]

let arguments = Target.Dependency.product(name: "ArgumentParser", package: "swift-argument-parser")
let logging = Target.Dependency.product(name: "Logging", package: "swift-log")
let histogram = Target.Dependency.product(name: "Histogram", package: "hdrhistogram-swift")

func module(
  _ name: String, _ dependencies: [Target.Dependency], _ settings: [SwiftSetting] = []
) -> Target {
  .target(name: name, dependencies: dependencies, swiftSettings: strict + settings)
}

func executable(_ name: String, _ folder: String, _ dependencies: [Target.Dependency]) -> Target {
  .executableTarget(
    name: name, dependencies: dependencies, path: "Sources/\(folder)", swiftSettings: strict)
}

func tests(_ name: String, _ dependencies: [Target.Dependency]) -> Target {
  .testTarget(
    name: "\(name)Tests", dependencies: dependencies, exclude: fixtures[name] ?? [],
    swiftSettings: strict + unoptimised)
}

/// Test fixtures that are read by path and excluded from the build.
let fixtures: [String: [String]] = [
  "Schema": ["Golden"], "Engine": ["Scenarios"], "Raft": ["Scenarios"],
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
  dependencies: [
    .package(url: "https://github.com/apple/swift-nio", from: "2.101.2"),
    .package(url: "https://github.com/apple/swift-nio-ssl", from: "2.37.6"),
    .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.2"),
    .package(url: "https://github.com/apple/swift-log", from: "1.16.2"),
    .package(url: "https://github.com/HdrHistogram/hdrhistogram-swift", from: "0.2.0"),
  ],
  targets: [
    .systemLibrary(name: "CRocksDB", pkgConfig: "rocksdb", providers: [.apt(["librocksdb-dev"])]),
    .systemLibrary(name: "COpenSSL", pkgConfig: "libcrypto", providers: [.apt(["libssl-dev"])]),
    .systemLibrary(name: "CArgon2", pkgConfig: "libargon2", providers: [.apt(["libargon2-dev"])]),
    .systemLibrary(name: "CQR", pkgConfig: "libqrencode", providers: [.apt(["libqrencode-dev"])]),
    .systemLibrary(
      name: "CCurl", pkgConfig: "libcurl", providers: [.apt(["libcurl4-openssl-dev"])]),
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
    module("Storage", ["Raft", "Support", "Wire", "CRocksDB", "CRocksCheck", "CLinux"]),
    module("Remote", ["Support", "Wire", "CCurl"]),
    module("Gateway", ["Market", "Schema", "Support", "Wire", "COpenSSL", "CArgon2", "CQR"]),
    module("BinanceAPI", ["Gateway", "Market", "Schema", "Support", "Wire"]),
    module("FIX", ["BinanceAPI", "Gateway", "Market", "Schema", "Support", "Wire"]),
    module("CustomerAPI", ["Gateway", "Market", "Schema", "Support", "Wire"]),
    module(
      "Admin", ["CustomerAPI", "Gateway", "Replica", "Raft", "Market", "Schema", "Support", "Wire"]),
    module(
      "Simulator", ["Replica", "Storage", "Raft", "Engine", "Schema", "Wire"], singleThreaded),
    executable("exsim", "exsim", ["Simulator"]),
    executable(
      "exnode", "Node",
      [
        "Replica", "Raft", "Schema", "Market", "Storage", "Gateway", "Admin", "Wire", "CLinux",
        "CWeb", "COpenSSL", "Remote", "BinanceAPI", "CustomerAPI", "FIX", "Support",
      ] + nio + [arguments, logging]),
    executable(
      "exctl", "ctl",
      [
        "Storage", "Gateway", "Admin", "Market", "Replica", "Raft", "Schema", "Wire", "Remote",
        "Support", arguments,
      ]),
    executable(
      "exbench", "Bench",
      [
        "Admin", "Replica", "Raft", "Storage", "Gateway", "Market", "Schema", "Support", "Wire",
        "CMatch", "COpenSSL",
      ] + nio
        + [arguments, histogram]),
    executable(
      "excustody", "Custody", ["Storage", "Remote", "Support", "Wire", arguments] + nioHTTP),

    .target(
      name: "TestSupport", dependencies: ["Wire", "Storage"], path: "Tests/Support",
      swiftSettings: strict),
    tests("Wire", ["Wire", "TestSupport"]),
    tests("Support", ["Support", "Wire", "TestSupport"]),
    tests("Raft", ["Raft", "Wire", "TestSupport"]),
    tests("Engine", ["Engine", "Schema", "Wire", "TestSupport"]),
    tests("Market", ["Market", "Engine", "Schema", "Storage", "Wire", "TestSupport"]),
    tests(
      "Replica",
      ["Replica", "Simulator", "Raft", "Engine", "Schema", "Storage", "Wire", "TestSupport"]),
    tests("Storage", ["Storage", "Raft", "Wire", "TestSupport"]),
    tests("Remote", ["Remote", "Support", "Wire"]),
    tests(
      "Gateway",
      [
        "Gateway", "BinanceAPI", "CustomerAPI", "Admin", "Support", "Replica", "Raft", "Market",
        "Engine", "Schema", "Storage", "Wire",
        "COpenSSL", "FIX", "TestSupport",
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
    tests("Custody", ["excustody", "Remote", "Storage", "Support", "Wire", "TestSupport"]),
    tests("Tidy", []),
  ],
  swiftLanguageModes: [.v6],
  cLanguageStandard: .c11,
  cxxLanguageStandard: .cxx17
)

// Dependents get only the engine, which avoids extra downloads and module name collisions.
if isDependency {
  let products = ["CastleEngine", "castle-match"]
  let modules = [
    "CastleEngine", "Match", "CMatch", "Engine", "Schema", "Wire", "CLinux", "COpenSSL",
  ]
  package.products.removeAll { !products.contains($0.name) }
  package.targets.removeAll { !modules.contains($0.name) }
  package.dependencies = []
}
