// WebFileTests: CWeb embeds exactly the files in web/.
//
// The build notices an edited or deleted file, but not a new one.

import Testing

@Suite struct WebFileTests {
  @Test func `every file of the site is embedded`() throws {
    let source = try #require(Source.files(["cweb.c"], under: "Sources/CWeb").first)
    let directive = "#embed \"../../"
    let embedded = source.lines.filter { $0.hasPrefix(directive) }
      .map { String($0.dropFirst(directive.count).dropLast()) }
    let differing = Set(embedded).symmetricDifference(Source.paths(under: "web")).sorted()
    #expect(!embedded.isEmpty)
    #expect(differing.isEmpty, "cweb.c is out of date; run scripts/web-files.sh")
  }
}
