// GateTests: the PROXY protocol and TLS detection at the start of a connection.

import Gateway
import NIOCore
import NIOEmbedded
import NIOSSL
import Testing

@testable import exnode

@Suite struct GateTests {
  private let header = "PROXY TCP4 198.51.100.7 10.0.0.2 4000 80\r\n"

  @Test func `a PROXY header is stripped once, however it is split`() throws {
    try withChannel { channel in
      var clients: [String] = []
      let gate = ProxyGate {
        clients.append($0.group)
        return true
      }
      try channel.pipeline.syncOperations.addHandler(gate)
      for byte in (header + header).utf8 { try channel.receive([byte]) }
      #expect(clients == ["198.51.100.7"])
      #expect(string(try channel.forwarded()) == header)
    }
  }

  @Test func `input without a PROXY header passes through unchanged`() throws {
    try withChannel { channel in
      try channel.pipeline.syncOperations.addHandler(ProxyGate { _ in false })
      try channel.receive("P")
      try channel.receive("OST / HTTP/1.1")
      #expect(string(try channel.forwarded()) == "POST / HTTP/1.1")
    }
  }

  @Test(arguments: [true, false])
  func `a malformed header or a client over its limit is disconnected`(isMalformed: Bool) throws {
    try withChannel { channel in
      try channel.pipeline.syncOperations.addHandler(ProxyGate { _ in isMalformed })
      try channel.receive(isMalformed ? "PROXY TCP4 nowhere\r\nGET" : header + "GET")
      #expect(try channel.forwarded().isEmpty)
      #expect(!channel.isActive)
    }
  }

  @Test(arguments: [true, false])
  func `plaintext passes the TLS gate only if it is allowed`(isAllowed: Bool) throws {
    let context = try PeerCertificate().accepting
    try withChannel { channel in
      try channel.pipeline.syncOperations.addHandler(
        TLSGate(allowsPlaintext: isAllowed) { context })
      try channel.receive("GET")
      #expect(string(try channel.forwarded()) == (isAllowed ? "GET" : ""))
      #expect(string(try channel.sent()).contains("This port requires TLS") == !isAllowed)
      #expect(channel.isActive == isAllowed)
    }
  }

  @Test func `a TLS client is decrypted and sees the announced certificate`() throws {
    let certificate = try PeerCertificate()
    try withChannel { server in
      try server.pipeline.syncOperations.addHandler(TLSGate { certificate.accepting })
      try withChannel { client in
        let pipeline = client.pipeline.syncOperations
        try pipeline.addHandler(
          NIOSSLClientHandler(context: certificate.dialling, serverHostname: nil))
        client.writeAndFlush(ByteBuffer(string: "hello"), promise: nil)
        for _ in 0..<3 {
          try server.receive(try client.sent())
          try client.receive(try server.sent())
        }
        #expect(string(try server.forwarded()) == "hello")
        let seen = try #require(try pipeline.nioSSL_peerCertificate())
        #expect(try PeerCertificate.fingerprint(of: seen) == certificate.fingerprint)
      }
    }
    #expect(try PeerCertificate().fingerprint != certificate.fingerprint)
  }
}
