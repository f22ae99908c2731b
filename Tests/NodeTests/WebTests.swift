// WebTests: the minifier, file lookup and caching headers of the web interface.

import Gateway
import NIOHTTP1
import Support
import TestSupport
import Testing

@testable import exnode

@Suite struct MinifierTests {
  @Test(arguments: [
    ("// note\n\n  const a = b(c, d,\n);\n", "const a=b(c,d);"),
    (
      "/** one */ a(); /*/ two\r\n */ go('https://a.example  /* */'); // three",
      "a();go('https://a.example  /* */');"
    ),
    ("a = b / c / d - -e + ++f;", "a=b/c/d- -e+ ++f;"),
    (#"if (a) { return /[/' ]\/ /g.test(b); }"#, #"if(a){return/[/' ]\/ /g.test(b)}"#),
    ("a(`b  ${c({ d: `}  ${e}` })}  \\` f`);", "a(`b  ${c({d:`}  ${e}`})}  \\` f`);"),
    ("", ""), ("a('b", "a('b"),
  ])
  func `a script loses its comments and white space, but no text`(source: String, expected: String)
  {
    #expect(string(Minifier.script(utf8(source))) == expected)
  }

  @Test func `a style sheet keeps the spaces that have a meaning`() {
    let source =
      "/* a */\n.a :is(b, c) > d {\n  width: calc(1px + 2px);\n  content: ' ; ';\n}\n@media a and (b: 1) {}"
    let expected = ".a :is(b,c)>d{width:calc(1px + 2px);content:' ; '}@media a and (b:1){}"
    #expect(string(Minifier.styleSheet(utf8(source))) == expected)
  }
}

@Suite struct WebSiteTests {
  private let script = utf8(String(repeating: "a();\n", count: 100))

  private func site(_ file: String = "", for audience: WebSite.Audience = .customers) throws
    -> WebSite
  {
    try #require(WebSite(try parseSettings(file).web, for: audience, .loopback))
  }

  private func get(_ path: String, _ site: WebSite, method: HTTPMethod = .GET) -> HTTPResponse? {
    site.response(to: HTTPRequestHead(version: .http1_1, method: method, uri: path), path: path)
  }

  private func serve(_ headers: String, isSecure: Bool = false) -> HTTPResponse {
    WebFile("js/a.js", script).response(to: httpHeaders(headers), isSecure, isImmutable: false)
  }

  @Test func `the page links to immutable files of its own build`() throws {
    let site = try site("web-name = A \"B\"")
    let page = try #require(get("/", site))
    #expect(page.header("Cache-Control") == "no-cache")
    let links = string(page.body).split(separator: "\"")
    let main = String(
      try #require(links.first { $0.hasPrefix("/web/") && $0.hasSuffix("main.js") }))
    #expect(get(main, site)?.header("Cache-Control")?.contains("immutable") == true)
    #expect(get(main.replacing("main.js", with: "operator/main.js"), site)?.status == 404)
    let otherBuild = get("/web/0123456789abcdef/js/main.js", site)
    #expect(otherBuild?.status == 404)
    #expect(otherBuild?.header("Cache-Control") == "no-store")
    #expect(get("/web/boot.js", site)?.header("Cache-Control") == "no-cache")
    let about = try #require(get("/castle/v1/web", site))
    #expect(string(about.body).contains(#""name":"A \"B\"""#))
    #expect(get("/api/v3/ping", site) == nil)
    #expect(get("/", site, method: .POST) == nil)
  }

  @Test func `a web directory serves no hidden, outside or operator files to customers`() throws {
    let folder = TemporaryDirectory("web")
    for name in ["a.js", ".hidden", "operator.html"] { try folder.write(name, script) }
    let customers = try site("web-dir = \(folder.path)")
    #expect(get("/web/folder/a.js", customers)?.body == script)
    let parent = "../" + String(folder.path.split(separator: "/").last ?? "")
    for name in [".hidden", "operator.html", parent + "/a.js", "/a.js", "none.js", ""] {
      #expect(get("/web/folder/" + name, customers)?.status == 404, "\(name)")
    }
    #expect(get("/", try site("web-dir = \(folder.path)", for: .operators))?.body == script)
  }

  @Test func `the page receives the operator's links and network names`() throws {
    let site = try site(
      """
      web-support-url = MAILTO:help@example.com?subject=Hello
      web-privacy-url = https://example.com/privacy
      network-names = trx = Tron (TRC20) ; BTC=Bitcoin,
      """)
    let about = string(try #require(get("/castle/v1/web", site)).body)
    #expect(
      about.contains(
        #""links":{"privacy":"https://example.com/privacy","#
          + #""support":"MAILTO:help@example.com?subject=Hello"}"#))
    #expect(about.contains(#""networkNames":{"BTC":"Bitcoin","TRX":"Tron (TRC20)"}"#))
  }

  @Test func `network codes may differ in case, with a warning`() throws {
    let branding = try parseSettings("network-names = BTC=Bitcoin; trx=Tron").web.branding
    #expect(branding.networkNames.byCode == ["BTC": "Bitcoin", "TRX": "Tron"])
    #expect(branding.warnings.count == 1 && branding.warnings[0].contains("'trx=Tron'"))
  }

  @Test(arguments: [
    "'Harbour'", "“Harbour”", "„Harbour“ # ours", "Harbour ; ours", "\"Harbour\" ; ours",
  ])
  func `quotes and comments are not part of a name`(value: String) throws {
    #expect(try parseSettings("web-name = \(value)").web.branding.name == "Harbour")
  }

  @Test(arguments: [
    "trusted-proxies = 10.0.0.1 ; 10.0.0.2", "node-urls = http://a:8081 ; http://b:8081",
  ])
  func `a semicolon does not hide the rest of a list`(line: String) throws {
    _ = try parseSettings(line.replacing(" ;", with: ","))
    #expect(throws: SettingError.self) { try parseSettings(line) }
  }

  @Test(arguments: [
    "web-terms-url = javascript:alert(1)", "web-terms-url = data:text/html,https://example.com",
    "web-terms-url = example.com/terms", "web-terms-url = https://", "web-terms-url = https:///a",
    "web-support-url = mailto:help", "web-privacy-url = https://example.com/a b",
    "web-privacy-url = https://example.com/" + String(repeating: "a", count: 2000),
    "network-names = Bitcoin", "network-names = BTC=", "network-names = B C=Bitcoin",
    "network-names = BTC=Bitcoin TRX=Tron", "network-names = BTC=One,btc=Two",
    "network-names = BTC=Bitcoin; fast", "web = maybe", "web-dir = ~/web",
    "web-logo = 'logo.svg'", "web-dir = “/srv/web”", "web-dir = /srv/web ; the pages",
    "network-names = BTC=" + String(repeating: "a", count: 41),
  ])
  func `an invalid link or network name is rejected`(line: String) {
    #expect(throws: SettingError.self) { try parseSettings(line) }
  }

  @Test(arguments: ["off", "Off", "false", "NO", "0"])
  func `the web interface can be turned off`(word: String) throws {
    #expect(WebSite(try parseSettings("web = \(word)").web, for: .customers, .loopback) == nil)
  }

  @Test func `a matching ETag gives 304`() throws {
    let tag = try #require(serve("").header("ETag"))
    for value in [tag, "W/" + tag, "\"other\", " + tag, "*"] {
      let response = serve("If-None-Match: " + value)
      #expect(response.status == 304 && response.body.isEmpty)
    }
    #expect(serve("If-None-Match: \"other\"").status == 200)
  }

  @Test func `a file is compressed only on request`() {
    #expect(serve("").body == script)
    let response = serve("Accept-Encoding: gzip")
    #expect(response.header("Content-Encoding") == "gzip")
    #expect(Gzip.expand(response.body, bytesMax: 1000) == script)
  }

  @Test func `files have security headers, with HSTS only over TLS`() {
    #expect(serve("").header("Content-Type") == "text/javascript; charset=utf-8")
    #expect(serve("").header("Content-Security-Policy")?.contains("frame-ancestors 'none'") == true)
    #expect(serve("").header("Strict-Transport-Security") == nil)
    #expect(serve("", isSecure: true).header("Strict-Transport-Security") != nil)
  }
}
