// Source: reads repository files for the tidy tests.
// Not here: the rules (the other files in this directory).

import Foundation

/// One text file of the repository.
struct Source: CustomStringConvertible {
  /// The path relative to the repository root, for example `Sources/Raft/Entry.swift`.
  let path: String
  let lines: [String]

  var description: String { path }

  /// The module name: `Raft` for both `Sources/Raft/...` and `Tests/RaftTests/...`.
  var module: String {
    let parts = path.split(separator: "/")
    guard parts.count > 2 else { return "" }
    return parts[1].hasSuffix("Tests") ? String(parts[1].dropLast(5)) : String(parts[1])
  }

  static let root: String = {
    var url = URL(fileURLWithPath: #filePath)
    for _ in 0..<3 { url.deleteLastPathComponent() }
    return url.path
  }()

  /// Returns the sorted paths of the files that git would commit, relative to the repository root.
  static func paths(under folder: String) -> [String] {
    allPaths.filter { folder.isEmpty || $0.hasPrefix(folder + "/") }
  }

  private static let allPaths: [String] = {
    guard let walk = FileManager.default.enumerator(atPath: root) else { return [] }
    var found: [String] = []
    for case let path as String in walk {
      let last = path.split(separator: "/").last ?? ""
      guard !last.hasPrefix(".") || last == ".ci", path != "data", last != "__pycache__" else {
        walk.skipDescendants()
        continue
      }
      var isDirectory: ObjCBool = false
      _ = FileManager.default.fileExists(atPath: root + "/" + path, isDirectory: &isDirectory)
      if !isDirectory.boolValue { found.append(path) }
    }
    return found.sorted()
  }()

  /// Reads the text files whose names end in one of `suffixes`.
  static func files(_ suffixes: [String], under folder: String = "") -> [Source] {
    paths(under: folder).compactMap { path in
      guard suffixes.contains(where: path.hasSuffix),
        let text = try? String(contentsOfFile: root + "/" + path, encoding: .utf8)
      else { return nil }
      var lines = text.components(separatedBy: "\n")
      if lines.last == "" { lines.removeLast() }
      return Source(path: path, lines: lines)
    }
  }

  /// Strips string literals and the comment from a line, so that rules match only code.
  static func code(_ line: String) -> String {
    var out = ""
    var quoted = false
    var previous: Character = " "
    for character in line {
      if character == "\"" && previous != "\\" {
        quoted.toggle()
        out.append("\"")
      } else if !quoted {
        if character == "/" && previous == "/" { return String(out.dropLast()) }
        out.append(character)
      }
      previous = character
    }
    return out
  }
}
