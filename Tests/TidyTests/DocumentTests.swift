// DocumentTests: links and source paths in the documentation resolve, and public types have doc
// comments.

import Foundation
import Testing

@Suite struct DocumentTests {
  @Test func `relative links in Markdown files exist`() throws {
    var violations: [String] = []
    let link = try Regex(#"\]\(([^)#\s]+)[^)]*\)"#)
    for file in Source.files([".md"]) {
      let folder = (file.path as NSString).deletingLastPathComponent
      for match in file.lines.joined(separator: "\n").matches(of: link) {
        let target = String(match.output[1].substring ?? "")
        if target.hasPrefix("http") { continue }
        let path = Source.root + "/" + (folder as NSString).appendingPathComponent(target)
        if !FileManager.default.fileExists(atPath: path) {
          violations.append("\(file): broken link to \(target)")
        }
      }
    }
    #expect(violations.isEmpty, "\(violations.joined(separator: "\n"))")
  }

  /// A quoted path is relative to the root, `Sources` or `Tests`, and may omit `.swift`. It is
  /// checked if its first component exists there, which excludes routes and data files.
  @Test func `source paths quoted in Markdown files exist`() throws {
    func exists(_ path: String) -> Bool {
      FileManager.default.fileExists(atPath: Source.root + "/" + path)
    }
    var (violations, checked): ([String], Int) = ([], 0)
    let quoted = try Regex(#"`(\w+/[\w/+.-]*)[` ]"#)
    for file in Source.files([".md"]) where file.path != "CHANGELOG.md" {
      for (number, line) in file.lines.enumerated() where line.contains("`") {
        for match in line.matches(of: quoted) {
          let path = String(match.output[1].substring ?? "")
          let first = String(path.prefix { $0 != "/" })
          // The demo and the packaging scripts create these two directories.
          if ["data", "dist"].contains(first) || path.hasSuffix("...") { continue }
          let bases = ["", "Sources/", "Tests/"].filter { exists($0 + first) }
          if bases.isEmpty { continue }
          checked += 1
          if !bases.contains(where: { exists($0 + path) || exists($0 + path + ".swift") }) {
            violations.append("\(file):\(number + 1): \(path) does not exist")
          }
        }
      }
    }
    #expect(checked > 0)
    #expect(violations.isEmpty, "\(violations.joined(separator: "\n"))")
  }

  @Test func `public types have doc comments`() {
    var violations: [String] = []
    let kinds = ["struct ", "enum ", "class ", "protocol ", "func "]
    for file in Source.files([".swift"], under: "Sources") {
      for (number, line) in file.lines.enumerated() {
        let code = line.trimmingCharacters(in: .whitespaces)
        guard code.hasPrefix("public "), number > 0 else { continue }
        let rest = code.dropFirst("public ".count)
        guard kinds.contains(where: rest.contains), !rest.contains("static func ==") else {
          continue
        }
        if kinds.dropLast().contains(where: rest.hasPrefix), !isDocumented(file, before: number) {
          violations.append("\(file):\(number + 1): missing doc comment: \(code.prefix(60))")
        }
      }
    }
    #expect(violations.isEmpty, "\(violations.joined(separator: "\n"))")
  }

  @Test func `the changelog and deployment files name the current version`() throws {
    func text(_ path: String) throws -> String {
      try String(contentsOfFile: Source.root + "/" + path, encoding: .utf8)
    }
    let source = try text("Sources/Support/ProductVersion.swift")
    let version = try #require(source.split(separator: "\"").dropFirst().first)
    let expected = [
      ("CHANGELOG.md", "# Changelog\n\n## \(version)\n"),
      ("deploy/aws/terraform.tfvars.example", "castle_\(version)_amd64.deb"),
      ("deploy/kubernetes/base/kustomization.yaml", "newTag: \(version)}"),
      ("deploy/kubernetes/backup/kustomization.yaml", "newTag: \(version)}"),
      ("deploy/kubernetes/restore/kustomization.yaml", "newTag: \(version)}"),
      ("deploy/helm/castle/Chart.yaml", "version: \(version)\nappVersion: \(version)\n"),
    ]
    for (path, fragment) in expected {
      #expect(try text(path).contains(fragment), "\(path) does not name version \(version)")
    }
  }

  private func isDocumented(_ file: Source, before number: Int) -> Bool {
    var at = number - 1
    while at >= 0 {
      let line = file.lines[at].trimmingCharacters(in: .whitespaces)
      if line.hasPrefix("@") {
        at -= 1
      } else {
        return line.hasPrefix("///") || line.hasSuffix("*/")
      }
    }
    return false
  }
}
