// BrandingTests: the branding directory, its message files, and the passkey domains.

import Foundation
import Gateway
import NIOHTTP1
import TestSupport
import Testing

@testable import exnode

@Suite struct BrandingTests {
  private func settings(_ files: [String: String], _ more: String = "") throws -> WebSettings {
    let folder = TemporaryDirectory()
    for (name, text) in files {
      try Data(text.utf8).write(to: URL(fileURLWithPath: folder.file(name)))
    }
    return try withExtendedLifetime(folder) {
      try parseSettings("branding-dir = \(folder.path)\n\(more)").web
    }
  }

  private func get(_ path: String, _ site: WebSite?, language: String = "en") -> String {
    var head = HTTPRequestHead(version: .http1_1, method: .GET, uri: path)
    head.headers.add(name: "Accept-Language", value: language)
    return string(site?.response(to: head, path: path)?.body ?? [])
  }

  @Test func `a message file in Latin-1 is an error that names it`() throws {
    let folder = TemporaryDirectory()
    let path = try folder.write("messages-de.json", utf8(#"{"a": "B"#) + [0xF6] + utf8(#"rse"}"#))
    let errors = try parseSettings("branding-dir = \(folder.path)").web.branding.errors
    #expect(errors.count == 1)
    #expect("\(errors)".contains("\(path) is not valid UTF-8; save it as UTF-8"))
  }

  @Test func `an overlong key in a message file is not copied for each key below it`() throws {
    let key = String(repeating: "k", count: 1000)
    let web = try settings(["messages-de.json": #"{"\#(key)": {"a": "1", "b": "2", "c": "3"}}"#])
    #expect(web.branding.errors.isEmpty)
    #expect(web.branding.warnings.count { $0.hasSuffix("there is no such message") } == 1)
  }

  @Test func `the directory reaches the site and the console, and a single setting overrides it`()
    throws
  {
    let web = try settings(
      [
        "Branding.conf":
          "\u{FEFF}Name = Börse <1>\r\naccent = #7A1FA2 # violet\r\nasset_btc = Bitcoin\r\n"
          + "terms-url = https://a.example/t\r\nsupport-url = https://a.example/s",
        "ICON-btc.svg": "<svg/>", "logo.svg": "<svg id='own'/>", ".hidden": "",
      ], "web-terms-url = https://b.example/t")
    #expect(web.branding.warnings == [])
    for audience in [WebSite.Audience.customers, .operators] {
      let site = WebSite(web, for: audience, .loopback)
      let (page, about) = (get("/", site), get("/castle/v1/web", site))
      let build = try #require(page.firstMatch(of: #/data-build="(\w+)"/#)?.output.1)
      #expect(page.contains("<title>Börse &lt;1&gt;"))
      #expect(get("/web/\(build)/css/tokens.css", site).contains("--accent:light-dark(#7a1fa2,"))
      #expect(
        get("/web/\(build)/icon.svg", site).contains("own")
          && get("/web/\(build)/icons/BTC.svg", site) == "<svg/>")
      #expect(about.contains(#"{"support":"https://a.example/s","terms":"https://b.example/t"}"#))
      #expect(
        about.contains(#""assetNames":{"BTC":"Bitcoin"},"assetIcons":{"BTC":"icons/BTC.svg"}"#))
    }
  }

  @Test func `a message file for a language that is not offered is reported`() throws {
    let files = [
      "branding.conf": "languages = de-AT", "messages-fr.json": "{}", "messages-de.json": "{}",
      "messages-de-AT.json": "{}",
    ]
    #expect(
      try settings(files).branding.warnings == [
        "messages-fr.json is ignored; add fr to languages in branding.conf"
      ])
  }

  @Test func `a right-to-left language is reported`() throws {
    let warnings = try settings(["messages-ar.json": "{}"]).branding.warnings
    #expect(warnings.contains { $0.hasSuffix("although ar is written from right to left") })
  }

  @Test func `low contrast is reported with a colour that passes`() throws {
    let warnings = try settings(["branding.conf": "accent = f0b90b\naccent-dark = #123"]).branding
      .warnings
    #expect(
      warnings.count == 2
        && warnings[0].contains("#f0b90b has a contrast of 1.5:1 in the light theme"))
    let better = warnings.compactMap { $0.firstMatch(of: #/use (#\w+)/#)?.output.1 }
    let file = zip(["accent", "accent-dark"], better).map { "\($0) = \($1)\n" }.joined()
    #expect(try settings(["branding.conf": file]).branding.warnings == [] && better.count == 2)
    let tokens = string(EmbeddedFiles.all["css/tokens.css"] ?? [])
    #expect(tokens.contains("--back:light-dark(\(Branding.backgrounds.light),"))
    #expect(tokens.contains(",\(Branding.backgrounds.dark));--hover"))
  }

  @Test func `an operator's message may name the verification level where the page knows it`()
    throws
  {
    let file = #"{"banner.level": "Reach level {level}.", "banner.verify": "Get level {level}"}"#
    let warnings = try settings(["messages-en.json": file]).branding.warnings
    #expect(warnings.count == 1 && warnings[0].contains("'banner.verify' is ignored"))
  }

  @Test func `an added language is served with English for missing and unusable messages`() throws {
    let file =
      #"{"header": {"logIn": "Entrar", "logOut": ""}, "mail.word": "sem nada", "no.such": "x"}"#
    let web = try settings(["messages-PT_br.json": file, "notes.txt": ""])
    let warnings = web.branding.warnings.joined(separator: "\n")
    for part in [
      "notes.txt is ignored", "placeholders must be {word}", "'no.such' is ignored",
      "language pt-BR lacks",
    ] {
      #expect(warnings.contains(part))
    }
    let site = WebSite(web, for: .customers, .loopback)
    let build = try #require(
      get("/", site, language: "pt").firstMatch(of: #/"pt-BR" data-build="(.+?)"/#)?.output.1)
    let module = get("/web/\(build)/\(PageMessages.first)", site)
    #expect(
      module.contains(#""header.logIn":"Entrar""#) && module.contains(#""header.logOut":"Log out""#)
    )
    #expect(!module.contains("mail."))
    // The nodes name these keys, so the page has no code that would select them for its first load.
    #expect(module.contains(#""rejected.assetLimit":"#))
    #expect(
      get("/", WebSite(web, for: .operators, .loopback), language: "pt").contains(#"lang="en""#))
  }

  @Test(arguments: [
    (["branding.conf": "acent = #123"], "line 1: acent: unknown key; did you mean 'accent'?"),
    (["branding.conf": "\naccent = blue"], "line 2: accent: 'blue' is not a colour"),
    (["branding.conf": "name = a\nname = b"], "given twice"),
    (["branding.conf": "languages = de fr"], "messages-fr.json"),
    (["branding.conf": "support-url = javascript:a()"], "is not a link"),
    (["logo.png": "<svg/>"], "not in PNG format"),
    (["icon-a.svg": "<svg/>", "icon-A.SVG": "<svg/>"], "second file for the icon of A"),
    (["messages-fr.json": "{\n\"a\" \"b\"}"], "line 2"),
    (["messages-fr.json": " \n"], "the file is empty"),
    (["messages-fr.json": "```json\n{}\n```"], "Markdown code fence"),
    (["messages-fr.json": "[]"], "must be a JSON object"),
  ])
  func `an invalid file is an error that names the cause`(files: [String: String], cause: String)
    throws
  {
    let errors = try settings(files).branding.errors
    #expect(errors.count == 1 && errors[0].description.contains(cause), "\(errors)")
  }

  @Test func `the valid lines and files of a branding with errors are used`() throws {
    let web = try settings([
      "branding.conf": "accent = green\nname = Harbour\nlanguages = fr en",
      "messages-fr.json": "[", "icon-btc.svg": "<svg/>",
    ])
    #expect(web.branding.errors.count == 2)
    let site = WebSite(web, for: .customers, .loopback)
    #expect(get("/", site, language: "fr").contains("<title>Harbour"))
    #expect(get("/castle/v1/web", site).contains("icons/BTC.svg"))
  }

  @Test func `a message file may have comments and trailing commas`() throws {
    let file = "{\n  // Header\n  \"header.logIn\": \"Entrer // ici\", # short\n}"
    let translations = try settings(["messages-fr.json": file]).branding.translations
    #expect(translations.messages(in: "fr")["header.logIn"] == "Entrer // ici")
  }

  @Test func `the check prints what the directory supplies`() throws {
    let folder = TemporaryDirectory()
    let file = """
      name = “Harbour”
      accent = '#0b6e4f'
      languages = de ; en
      terms-url = https://a.example/t
      asset-btc = Bitcoin ; the coin
      network-trx = Tron
      """
    for (name, text) in ["branding.conf": file, "icon-btc.svg": "<svg/>"] {
      try Data(text.utf8).write(to: URL(fileURLWithPath: folder.file(name)))
    }
    let lines = try withExtendedLifetime(folder) {
      try parseSettings("branding-dir = \(folder.path)").effectiveLines
    }
    let expected = [
      "web-name = Harbour  # branding.conf", "web-terms-url = https://a.example/t  # branding.conf",
      "network-names = TRX=Tron  # branding.conf", "# web-support-url is not set",
      "# branding: accent = #0b6e4f", "# branding: languages = de, en",
      "# branding: asset-BTC = Bitcoin", "# branding: image icon-BTC.svg",
    ]
    #expect(expected.filter { !lines.contains($0) } == [])
  }

  @Test func `the built-in translations are complete and keep every placeholder`() throws {
    let english = try #require(MessageFiles.builtIn["en"])
    #expect(MessageFiles.builtIn.keys.sorted() == ["de", "en", "es"])
    for (language, messages) in MessageFiles.builtIn {
      #expect(MessageFiles().gaps(in: language) == nil)
      for (key, text) in messages {
        #expect(MessageFiles.problem(key, text, english) == nil, "\(language) \(key)")
      }
    }
  }

  @Test func `the customers' passkey domain follows the public URL`() throws {
    func domain(_ file: String) throws -> String? {
      try parseSettings(file).web.passkeys.customers?.id
    }
    #expect(try domain("") == "localhost" && domain("public-url = https://10.0.0.1") == nil)
    #expect(try domain("public-url = https://Trade.example.com") == "trade.example.com")
    #expect(
      try domain("public-url = https://trade.example.com\npasskey-rp-id = Example.com")
        == "example.com")
    for id in ["ample.com", "https://example.com", "127.0.0.1"] {
      #expect(
        errorMessage { try domain("public-url = https://example.com\npasskey-rp-id = \(id)") }?
          .contains(id) == true)
    }
  }
}
