// IPAddressTests: IPv4 and IPv6 addresses and ranges in their common notations.

import TestSupport
import Testing
import Wire

@Suite struct IPAddressTests {
  @Test(
    arguments: [
      ("1.2.3.4", "1.2.3.4"), ("::ffff:1.2.3.4", "1.2.3.4"), ("::FFFF:102:304", "1.2.3.4"),
      ("::", "::"), ("::1", "::1"), ("1::", "1::"), ("2001:DB8:0:0:1:0:0:1", "2001:db8::1:0:0:1"),
      ("fe80::1%eth0", "fe80::1"), ("1:2:3:4:5:6:7:8", "1:2:3:4:5:6:7:8"),
      ("64:ff9b::1.2.3.4", "64:ff9b::102:304"), ("1:0:3:4:5:6:7:8", "1:0:3:4:5:6:7:8"),
    ])
  func `an address is printed in canonical form`(_ text: String, _ form: String) {
    #expect(IPAddress(text)?.description == form)
    #expect(IPAddress(form) == IPAddress(text))
  }

  @Test(
    arguments: [
      "", "1.2.3", "1.2.3.4.5", "1.2.3.256", "01.2.3.4", "1.2.3.+4", "1.2.3.4 ", "localhost", ":",
      "1:2:3", "1:2:3:4:5:6:7:8:9", "1::2::3", "1:2:3:4::5:6:7:8", ":1:2:3:4:5:6:7", "x::",
      "12345::", "1.2.3.4::", "::1.2.3.4:5", String(repeating: ":", count: 200),
    ])
  func `an invalid address is rejected`(_ text: String) {
    #expect(IPAddress(text) == nil)
    #expect(AddressRange(text) == nil)
  }

  @Test func `a CIDR range contains the addresses with its prefix`() throws {
    for (range, form, inside, outside) in [
      ("10.1.2.3/8", "10.0.0.0/8", "10.255.0.1", "11.0.0.0"),
      ("1.2.3.4", "1.2.3.4/32", "1.2.3.4", "1.2.3.5"),
      ("::ffff:1.2.3.4/128", "1.2.3.4/32", "::ffff:1.2.3.4", "1.2.3.5"),
      ("0.0.0.0/0", "0.0.0.0/0", "255.0.0.1", "::1"),
      ("2001:db8::7/32", "2001:db8::/32", "2001:db8:ffff::", "2001:db9::"),
      ("::1", "::1/128", "::1", "::2"), ("::/0", "::/0", "1.2.3.4", ""),
    ] {
      let parsed = try #require(AddressRange(range))
      #expect(parsed.description == form)
      #expect(AddressRange(form) == parsed)
      #expect(parsed.contains(try #require(IPAddress(inside))), "\(range) \(inside)")
      if let other = IPAddress(outside) { #expect(!parsed.contains(other), "\(range) \(outside)") }
    }
    for wrong in ["1.2.3.4/33", "1.2.3.4/", "1.2.3.4/-1", "::/129", "1.2.3.4/8/8", "/8", "::/0x1"] {
      #expect(AddressRange(wrong) == nil, "\(wrong)")
    }
  }
}
