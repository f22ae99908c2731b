// The files of web/, as embedded in the binary.
//
// Not here: serving them (WebSite).

import CWeb

enum EmbeddedFiles {
  /// The files by their path under web/, with scripts and style sheets minified.
  static let all: [String: [UInt8]] = {
    var found: [String: [UInt8]] = [:]
    for number in 0..<cweb_count() {
      guard let file = cweb_at(number)?.pointee else { continue }
      let name = String(cString: file.name)
      let bytes = Array(UnsafeBufferPointer(start: file.bytes, count: file.count))
      found[name] =
        name.hasSuffix(".js")
        ? Minifier.script(bytes) : name.hasSuffix(".css") ? Minifier.styleSheet(bytes) : bytes
    }
    return found
  }()

  /// Returns a script and its transitive static imports.
  static func imported(by first: String) -> [String] {
    var found = [first]
    var next = 0
    while next < found.count {
      let folder = found[next].split(separator: "/").dropLast()
      let paths = texts(after: "from'", in: found[next]) { $0 != UInt8(ascii: "'") }
      next += 1
      for relative in paths {
        var path = folder
        for part in relative.split(separator: "/") where part != "." {
          if part == ".." { _ = path.popLast() } else { path.append(part) }
        }
        let name = path.joined(separator: "/")
        if all[name] != nil, !found.contains(name) { found.append(name) }
      }
    }
    return found
  }

  /// Returns the run of bytes that `isPart` accepts after each occurrence of `start` in a file.
  static func texts(after start: String, in name: String, while isPart: (UInt8) -> Bool) -> [String]
  {
    let (bytes, start) = (all[name] ?? [], Array(start.utf8))
    return bytes.indices.filter { bytes[$0] == start[0] && bytes[$0...].starts(with: start) }.map {
      String(decoding: bytes[($0 + start.count)...].prefix(while: isPart), as: UTF8.self)
    }
  }
}
