// Serves the web interface on one port.
//
//   GET /                    the page, which refers to other files by BUILD, a hash of them all
//   GET /web/BUILD/NAME      any other file; cacheable forever. Outside English, BUILD ends with `-LANGUAGE`
//   GET /web/boot.js         the loader, shared by all builds so it works in mixed clusters
//   GET /web/logo.png        the logo in emails, whose address must outlast a build
//   GET /castle/v1/web       the exchange details that the page needs before login
//
// Invariants: responses come from memory, cost no request weight and involve no other thread. The
// client port never serves the operator console's files.
// Not here: the contents (EmbeddedFiles, PageMessages), response headers (WebFile).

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

  static let mailLogoPath = "/web/logo.png"
  private static let boot = "boot.js"
  private static let library = "vendor/lightweight-charts.js"
  private static let tokens = "css/tokens.css"
  private static let icons = "icons/"

  private let audience: Audience
  private let branding: Branding
  /// The languages of this port. The console has only English.
  private let translations: Translations
  private let files: [String: WebFile]
  /// The page and the message modules, by language.
  private let translated: [String: [String: WebFile]]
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
    let (branding, contents) = (settings.branding, Self.contents(settings))
    let translations = audience == .customers ? branding.translations : Translations()
    let modules = translations.languages.map {
      PageMessages.modules(translations.messages(in: $0), isSplit: true)
    }
    var hash = SHA256()
    for (name, bytes) in ([contents] + modules).flatMap({ $0.sorted { $0.key < $1.key } }) {
      hash.update(name.utf8)
      hash.update(SHA256.of(bytes))
    }
    let build = settings.folder == nil ? Hex.encode(hash.finish().prefix(8)) : "folder"
    let scripts = EmbeddedFiles.imported(by: audience.main)
    translated = Dictionary(
      uniqueKeysWithValues: zip(translations.languages, modules).map { language, modules in
        var own = modules
        own[audience.entry] = Self.page(
          contents[audience.entry] ?? [], build, language, branding, scripts)
        return (language, Self.prepare(own))
      })
    files = Self.prepare(contents.filter { audience.mayAccess($0.key) })
    (self.audience, self.branding, self.translations, self.build) = (
      audience, branding, translations, build
    )
    isSecure = login == .secure
    folder = settings.folder
    about = WebFile("about.json", Self.about(settings, login))
  }

  /// Returns the response, or `nil` if the request is not for the web interface.
  func response(to head: HTTPRequestHead, path: String) -> HTTPResponse? {
    guard path == "/" || path.hasPrefix("/web/") || path == "/castle/v1/web",
      head.method == .GET || head.method == .HEAD
    else { return nil }
    func respond(_ file: WebFile?, isImmutable: Bool = false) -> HTTPResponse {
      file?.response(to: head.headers, isSecure, isImmutable: isImmutable) ?? WebFile.missing
    }
    switch path {
    case "/":
      var headers = BrowserHeaders(cookies: head.headers["cookie"])
      headers.languages = head.headers.first(name: "accept-language")
      var response = respond(file(audience.entry, in: translations.language(for: headers)))
      response.headers.append(("Vary", "Accept-Language, Cookie"))
      return response
    case "/castle/v1/web": return respond(about)
    case "/web/" + Self.boot: return respond(file(Self.boot, in: Translations.english))
    case Self.mailLogoPath: return respond(files["logo.png"])
    default:
      let parts = path.dropFirst("/web/".count).split(separator: "/", maxSplits: 1)
      guard parts.count == 2,
        let language = ([Translations.english] + translations.languages).first(where: {
          Self.prefix(build, $0) == parts[0]
        })
      else { return WebFile.missing }
      return respond(file(String(parts[1]), in: language), isImmutable: folder == nil)
    }
  }

  private func file(_ name: String, in language: String) -> WebFile? {
    guard let folder, name != Self.library, !name.hasPrefix(Self.icons) else {
      return translated[language]?[name] ?? files[name]
    }
    func read(_ name: String) -> [UInt8]? { try? SmallFile.read("\(folder)/\(name)", what: "page") }
    let isPlain = name.split(separator: "/", omittingEmptySubsequences: false).allSatisfy {
      !$0.isEmpty && !$0.hasPrefix(".")
    }
    guard isPlain, audience.mayAccess(name), let bytes = read(name) else { return nil }
    switch name {
    case audience.entry: return WebFile(name, Self.page(bytes, build, language, branding, []))
    case Self.tokens: return WebFile(name, bytes + branding.styleSheet.utf8)
    case PageMessages.first, PageMessages.rest:
      let paths = Set([Translations.english, language].map { "messages/\($0).json" })
      let own = MessageFiles.all(
        in: Dictionary(uniqueKeysWithValues: paths.map { ($0, read($0) ?? []) }))
      let messages = Translations(own, offering: [language]).messages(in: language)
      return PageMessages.modules(messages, isSplit: false)[name].map { WebFile(name, $0) }
    default: return WebFile(name, bytes)
    }
  }

  // MARK: Contents

  private static func prepare(_ contents: [String: [UInt8]]) -> [String: WebFile] {
    Dictionary(uniqueKeysWithValues: contents.map { ($0, WebFile($0, $1)) })
  }

  /// Returns the files that are the same in every language.
  private static func contents(_ settings: WebSettings) -> [String: [UInt8]] {
    var contents = EmbeddedFiles.all
    let branding = settings.branding
    contents[library] = settings.vendorFolder.flatMap {
      try? SmallFile.read($0 + "/lightweight-charts.js", what: "chart library")
    }
    if let logo = branding.logo { contents["icon.svg"] = logo }
    contents["logo.png"] = branding.mailLogo
    for icon in branding.assetIcons.values { contents[icons + icon.file] = icon.bytes }
    contents[tokens]?.append(contentsOf: branding.styleSheet.utf8)
    let name = Response.json { $0.string(branding.name) }.body
    contents["castle.webmanifest"]?.replace("\"Castle\"".utf8, with: name)
    return contents
  }

  /// Returns the directory of a language's files. Each language has its own, because imports are relative to it.
  private static func prefix(_ build: String, _ language: String) -> String {
    language == Translations.english ? build : "\(build)-\(language)"
  }

  /// Fills in the build, language and name, and adds preload links, so that the browser fetches all scripts in
  /// parallel.
  private static func page(
    _ page: [UInt8], _ build: String, _ language: String, _ branding: Branding, _ scripts: [String]
  ) -> [UInt8] {
    let build = prefix(build, language)
    let links = scripts.map { "<link rel=\"modulepreload\" href=\"/web/\(build)/\($0)\">" }
    let text = String(decoding: page, as: UTF8.self).replacing("BUILD", with: build)
      .replacing("LANGUAGE", with: language)
      .replacing("<!-- scripts -->", with: links.joined(separator: "\n"))
      .replacing("<title>Castle", with: "<title>" + MailStyle.escaped(branding.name))
    return Array(text.utf8)
  }

  private static func about(_ settings: WebSettings, _ login: LoginAccess) -> [UInt8] {
    let branding = settings.branding
    return Response.json {
      $0.object {
        $0.field("name", branding.name)
        $0.field("hasLogo", branding.logo != nil)
        $0.field("version", ProductVersion.current)
        $0.field("login", login.isAllowed ? "people" : "key")
        $0.key("addresses")
        $0.array { for url in settings.nodeURLs { $0.string(url) } }
        $0.key("languages")
        $0.array { for language in branding.translations.languages { $0.string(language) } }
        $0.key("links")
        $0.object(branding.links)
        $0.key("networkNames")
        $0.object(branding.networkNames.byCode)
        $0.key("assetNames")
        $0.object(branding.assetNames)
        $0.key("assetIcons")
        $0.object(branding.assetIcons.mapValues { icons + $0.file })
      }
    }.body
  }
}
