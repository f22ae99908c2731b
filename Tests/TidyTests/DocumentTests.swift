// DocumentTests: links, anchors and source paths in the documentation resolve, its lists match the code, and public
// types have doc comments.

import Foundation
import Testing

@Suite struct DocumentTests {
  /// Returns the lines of a Markdown file that are outside code blocks.
  private func prose(_ lines: [String]) -> [String] {
    var isCode = false
    return lines.filter { line in
      let isFence = line.drop { $0 == " " }.hasPrefix("```")
      if isFence { isCode.toggle() }
      return !isFence && !isCode
    }
  }

  /// Returns the anchors of a file's headings, as GitHub and `make site` form them.
  private func anchors(_ lines: [String]) -> Set<String> {
    var anchors: Set<String> = []
    for line in prose(lines) where line.hasPrefix("#") {
      let title = line.drop { $0 == "#" }.dropFirst().replacing(#/\]\([^)]*\)/#, with: "")
      let plain = title.lowercased().filter { $0.isLetter || $0.isNumber || "-_ ".contains($0) }
      let anchor = plain.replacing(" ", with: "-")
      // A repeated heading gets a number.
      var (unique, repeats) = (anchor, 0)
      while !anchors.insert(unique).inserted {
        repeats += 1
        unique = "\(anchor)-\(repeats)"
      }
    }
    return anchors
  }

  @Test func `relative links in Markdown files lead to a file and a heading`() throws {
    let pages = Source.files([".md"])
    let headings = Dictionary(uniqueKeysWithValues: pages.map { ($0.path, anchors($0.lines)) })
    var (violations, checked): ([String], Int) = ([], 0)
    for file in pages {
      let own = URL(fileURLWithPath: "/" + file.path)
      for line in prose(file.lines) where line.contains("](") {
        for match in line.matches(of: #/\]\(([^)#\s]*)(?:#([^)\s]*))?\)/#) {
          let (target, anchor) = (String(match.output.1), match.output.2.map(String.init))
          if target.hasPrefix("http") { continue }
          let url = target.isEmpty ? own : own.deletingLastPathComponent().appending(path: target)
          let path = String(url.standardized.path.dropFirst())
          if !FileManager.default.fileExists(atPath: Source.root + "/" + path) {
            violations.append("\(file): broken link to \(target)")
          } else if let anchor {
            checked += 1
            if headings[path]?.contains(anchor) != true {
              violations.append("\(file): \(path) has no heading for #\(anchor)")
            }
          }
        }
      }
    }
    #expect(checked > 100)
    #expect(violations.isEmpty, "\(violations.joined(separator: "\n"))")
  }

  private func text(_ path: String) throws -> String {
    try String(contentsOfFile: Source.root + "/" + path, encoding: .utf8)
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
