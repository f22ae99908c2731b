// swift-tools-version: 6.2
// A third-party package that depends on Castle. scripts/test-packages.sh clones Castle beside it, and
// test_install.py checks that the README shows the same dependency.

import PackageDescription

let package = Package(
  name: "match",
  dependencies: [.package(url: "../castle", branch: "main")],
  targets: [
    .executableTarget(
      name: "match",
      dependencies: [
        .product(name: "CastleEngine", package: "castle"),
        .product(name: "castle-match", package: "castle"),
      ])
  ]
)
