// AddressTests: parsing of node addresses and hexadecimal digits.

import Support
import Testing
import Wire

@Suite struct AddressTests {
  @Test(arguments: [
    ("127.0.0.1:9081", "127.0.0.1", 9081), ("[::1]:0", "::1", 0),
    ("node-1.lan:65535", "node-1.lan", 65535),
  ])
  func `parses and formats a host and port`(text: String, host: String, port: Int) {
    let address = NodeAddress(text)
    #expect(address == NodeAddress(host: host, port: port))
    #expect(address?.description == text)
  }

  @Test(arguments: [
    "", "host", ":1", "::1:1", "host:", "host:+1", "host:65536", "a/b:1", "a b:1", "[]:1",
  ])
  func `rejects invalid addresses`(text: String) {
    #expect(NodeAddress(text) == nil)
    #expect(NodeURL("http://" + text) == nil)
  }

  @Test func `parses a list of URLs with or without scheme, slash and spaces`() {
    let urls = NodeURL.list("http://a:1/, b:2,[::1]:3")
    #expect(urls?.map(\.description) == ["http://a:1", "http://b:2", "http://[::1]:3"])
    for text in ["", ",", "a:1,b", "a:0"] { #expect(NodeURL.list(text) == nil) }
  }

  @Test func `an https URL is secure and may omit its port`() {
    let urls = NodeURL.list("https://a:1/, https://b, https://[::1], http://c:2")
    #expect(
      urls?.map(\.description) == [
        "https://a:1", "https://b:443", "https://[::1]:443", "http://c:2",
      ])
    #expect(urls?.map(\.isSecure) == [true, true, true, false])
    for text in [
      "https://", "https://a/b", "https://a:", "https://::1", "https://a:0",
      "https://a:99999999999999999999", "https://u@a", "https://a?", "https://a#", "ftp://a:1",
    ] {
      #expect(NodeURL(text) == nil)
    }
  }

  @Test func `the target of a URL stays as typed`() {
    let parts = NodeURL.split("HTTP://a?ids[]=1|%zz")
    #expect(parts?.server == NodeURL(host: "a", port: 80) && parts?.target == "/?ids[]=1|%zz")
    for text in ["a:1/b", "https://u:1/p@a", "https://a/#b", "https://a/b c", "https://ä/"] {
      #expect(NodeURL.split(text) == nil, "\(text)")
    }
  }

  @Test func `hexadecimal text survives a round trip`() {
    #expect(Hex.encode([0, 0x1F, 0xFF]) == "001fff")
    #expect(Hex.decode("001fFF".utf8) == [0, 0x1F, 0xFF])
    #expect(Hex.encode(0x1F as UInt64) == "000000000000001f")
    #expect(Hex.number("000000000000001f") == 0x1F)
    for text in ["1f", "000000000000001F", "+00000000000001f"] { #expect(Hex.number(text) == nil) }
    #expect(Hex.decode("0".utf8) == nil && Hex.decode("0g".utf8) == nil)
  }
}
