// swift-tools-version: 6.2
// A third-party package that depends on Castle. The URL is never contacted, because
// scripts/test-packages.sh redirects git to the local sources.

import PackageDescription

let package = Package(
  name: "match",
  dependencies: [.package(url: "https://castle.invalid/castle.git", from: "0.1.0")],
  targets: [
    .executableTarget(
      name: "match",
      dependencies: [
        .product(name: "CastleEngine", package: "castle"),
        .product(name: "castle-match", package: "castle"),
      ])
  ]
)
