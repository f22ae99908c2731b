// Serves the web interface on one port.
//
//   GET /                    the page, which refers to other files by BUILD, a hash of them all
//   GET /web/BUILD/NAME      any other file; cacheable forever
//   GET /web/boot.js         the loader, shared by all builds so it works in mixed clusters
//   GET /castle/v1/web       the exchange details that the page needs before login
//
// Invariants: responses come from memory, cost no request weight and involve no other thread. The
// client port never serves the operator console's files.
// Not here: the contents (CWeb), response headers (WebFile).

import Admin
import CWeb
import Gateway
import NIOHTTP1
import Support
import Wire

/// The files of one port.
final class WebSite: Sendable {
  /// The kind of user that a port serves.
  enum Audience {
    case customers
    case operators

    /// The file served at `/`.
    var entry: String { self == .customers ? "index.html" : "operator.html" }

    func mayAccess(_ name: String) -> Bool { self == .operators || !name.contains("operator") }

    /// The page's entry script.
    var main: String { self == .customers ? "js/main.js" : "js/operator/main.js" }
  }

  private static let boot = "boot.js"
  private static let library = "vendor/lightweight-charts.js"

  private let audience: Audience
  private let files: [String: WebFile]
  /// A directory that overrides the embedded files and is read on every request.
  private let folder: String?
  private let build: String
  private let about: WebFile
  /// Whether all clients connect over TLS.
  private let isSecure: Bool

  /// Returns `nil` if the web interface is disabled.
  ///
  /// - Parameter login: whether users can log in on this port; otherwise only API keys work.
  init?(_ settings: WebSettings, for audience: Audience, _ login: LoginAccess) {
    guard settings.isOn else { return nil }
    var contents = Self.builtIn()
    if let vendor = settings.vendorFolder,
      let bytes = try? SmallFile.read(vendor + "/lightweight-charts.js", what: "chart library")
    {
      contents[Self.library] = bytes
    }
    if let logo = settings.logo { contents["icon.svg"] = logo }
    contents["castle.webmanifest"] = contents["castle.webmanifest"].map {
      Self.manifest($0, settings.name)
    }
    var hash = SHA256()
    for name in contents.keys.sorted() {
      hash.update(name.utf8)
      hash.update(SHA256.of(contents[name] ?? []))
    }
    let build = settings.folder == nil ? Hex.encode(hash.finish().prefix(8)) : "folder"
    self.build = build
    self.audience = audience
    isSecure = login == .secure
    folder = settings.folder
    let own = contents.filter { audience.mayAccess($0.key) }
    let scripts = Self.imported(by: audience.main, in: own)
    files = Dictionary(
      uniqueKeysWithValues: own.map {
        ($0, WebFile($0, $0 == audience.entry ? Self.complete($1, build, scripts) : $1))
      })
    about = WebFile("about.json", Self.about(settings, login))
  }

  /// Returns the response, or `nil` if the request is not for the web interface.
  func response(to head: HTTPRequestHead, path: String) -> HTTPResponse? {
    guard path == "/" || path.hasPrefix("/web/") || path == "/castle/v1/web",
      head.method == .GET || head.method == .HEAD
    else { return nil }
    if path == "/" {
      return file(audience.entry)?.response(to: head.headers, isSecure, isImmutable: false)
    }
    if path == "/castle/v1/web" {
      return about.response(to: head.headers, isSecure, isImmutable: false)
    }
    let name = path.dropFirst("/web/".count)
    if name == Self.boot {
      return file(Self.boot)?.response(to: head.headers, isSecure, isImmutable: false)
    }
    guard name.hasPrefix(build + "/"), let file = file(String(name.dropFirst(build.count + 1)))
    else {
      return WebFile.missing
    }
    return file.response(to: head.headers, isSecure, isImmutable: folder == nil)
  }

  private func file(_ name: String) -> WebFile? {
    guard let folder, name != Self.library else { return files[name] }
    let isPlain = name.split(separator: "/", omittingEmptySubsequences: false).allSatisfy {
      !$0.isEmpty && !$0.hasPrefix(".")
    }
    guard isPlain, audience.mayAccess(name),
      let bytes = try? SmallFile.read("\(folder)/\(name)", what: "page")
    else { return nil }
    return WebFile(name, name == audience.entry ? Self.complete(bytes, build, []) : bytes)
  }

  // MARK: Contents

  private static func builtIn() -> [String: [UInt8]] {
    var found: [String: [UInt8]] = [:]
    for number in 0..<cweb_count() {
      guard let file = cweb_at(number)?.pointee else { continue }
      let name = String(cString: file.name)
      let bytes = Array(UnsafeBufferPointer(start: file.bytes, count: file.count))
      found[name] = name.hasSuffix(".js") || name.hasSuffix(".css") ? Minifier.of(bytes) : bytes
    }
    return found
  }

  /// Returns the web app manifest with the exchange's name filled in.
  private static func manifest(_ file: [UInt8], _ name: String) -> [UInt8] {
    let name = String(decoding: Response.json { $0.string(name) }.body, as: UTF8.self)
    return Array(String(decoding: file, as: UTF8.self).replacing("\"Castle\"", with: name).utf8)
  }

  /// Fills in the build hash and adds preload links, so that the browser fetches all scripts in
  /// parallel.
  private static func complete(_ page: [UInt8], _ build: String, _ scripts: [String]) -> [UInt8] {
    let links = scripts.map { "<link rel=\"modulepreload\" href=\"/web/\(build)/\($0)\">" }
    let text = String(decoding: page, as: UTF8.self).replacing("BUILD", with: build)
    return Array(text.replacing("<!-- scripts -->", with: links.joined(separator: "\n")).utf8)
  }

  /// Returns the entry script and its transitive static imports.
  private static func imported(by first: String, in files: [String: [UInt8]]) -> [String] {
    var found = [first]
    var next = 0
    while next < found.count {
      let folder = found[next].split(separator: "/").dropLast()
      let text = String(decoding: files[found[next]] ?? [], as: UTF8.self)
      next += 1
      for match in text.matches(of: #/from '([^']+)'/#) {
        var path = folder
        for part in match.output.1.split(separator: "/") where part != "." {
          if part == ".." { _ = path.popLast() } else { path.append(part) }
        }
        let name = path.joined(separator: "/")
        if files[name] != nil, !found.contains(name) { found.append(name) }
      }
    }
    return found
  }

  private static func about(_ settings: WebSettings, _ login: LoginAccess) -> [UInt8] {
    Response.json {
      $0.object {
        $0.field("name", settings.name)
        $0.field("hasLogo", settings.logo != nil)
        $0.field("version", ProductVersion.current)
        $0.field("login", login.isAllowed ? "people" : "key")
        $0.key("addresses")
        $0.array { for url in settings.nodeURLs { $0.string(url) } }
        $0.key("links")
        $0.object { json in
          for (name, url) in settings.links {
            json.key(dynamic: name)
            json.string(url)
          }
        }
        $0.key("networkNames")
        $0.object { json in
          for (code, name) in settings.networkNames.byCode.sorted(by: { $0.key < $1.key }) {
            json.key(dynamic: code)
            json.string(name)
          }
        }
      }
    }.body
  }
}
