// ParserSeeds: valid inputs for each ParserFuzz target, used as starting points for mutation.
// Not here: the targets.

import Raft
import Replica
import Wire

@testable import Gateway

extension ParserFuzz {
  /// The inputs, each prefixed with the byte that selects its parser.
  static var seeds: [[UInt8]] {
    let texts: [(Int, [String])] = [
      (0, queries), (1, queries + signatures), (2, messages), (3, orders), (4, messages),
      (
        5,
        messages + ["btcusdt@depth5@100ms/%21miniTicker@arr", "a&timeUnit=MICROSECOND&after=7-0"]
      ),
      (7, proxyLines), (10, fixSessions), (11, providerResponses),
    ]
    let plain = texts.flatMap { reader, texts in texts.map { [UInt8(reader)] + $0.utf8 } }
    return plain + frames.map { [6, 3] + $0 } + proxyHeaders.map { [7] + $0 }
      + peerMessages.map { [8] + $0 } + fixBodies.map { [9, 3] + FIXClient.frame($0.utf8) }
      + passkeys.map { [12] + $0 }
  }

  /// Authenticator data with an Ed25519, a P-256 and an RSA key and an extension, alone and in an attestation object.
  private static var passkeys: [[UInt8]] {
    let keys = [
      "a4010103272006215820" + String(repeating: "11", count: 32),
      "a5010203262001215820" + "6b17d1f2e12c4247f8bce6e563a440f277037d812deb33a0f4a13945d898c296"
        + "225820" + "4fe342e2fe1a7f9b8ee7eb4a7c0f9e162bce33576b315ececbb6406837bf51f5",
      "a401030339010020590100" + String(repeating: "c1", count: 256) + "2143010001",
    ]
    let start =
      String(repeating: "00", count: 32) + "c500000001" + String(repeating: "00", count: 16)
      + "0002abcd"
    return keys.flatMap { key -> [[UInt8]] in
      let data = Hex.decode((start + key + "a1616182f5f90000").utf8) ?? []
      let head: [UInt8] = [0xA2, 0x61, 0x78, 0xA0, 0x68] + Array("authData".utf8)
      return [data, head + [0x59, UInt8(data.count >> 8), UInt8(data.count & 0xFF)] + data]
    }
  }

  private static let providerResponses = [
    "https://ID.example:443/tenant?p=a", "http://[::1]:9400", "eyJhbGciOiJSUzI1NiJ9.e30.AAAA",
    """
    {"alg":"ES256","kid":"a"}
    {"iss":"https://id.example/","aud":["c","d"],"azp":"c","nonce":"n","sub":"s","iat":0,"exp":1e3,"email":"a@b.c"}
    \(String(repeating: "s", count: 64))
    {"keys":[{"kty":"EC","crv":"P-256","x":"axfR8uEsQkf4vOblY6RA8ncDfYEt6zOg9KE5RdiYwpY",\
    "y":"T-NC4v4af5uO5-tKfA-eFivOM1drMV7Oy7ZAaDe_UfU"},{"kty":"RSA","e":"AQAB",\
    "n":"\(String(repeating: "_", count: 344))"}]}
    """,
  ]

  private static let fixBodies = ["35=0|49=ME|56=SPOT|34=2|52=20260101-00:00:00.000|112=a|"]
  private static let fixOrder = "11=a|55=BTCUSDT|54=2|40=2|38=0.01|44=60000"
  /// The first character selects the port.
  private static let fixSessions = [
    "0|8013=Y|26001=now\nD|\(fixOrder)|59=1|25000=100.5\nF|11=b|41=a|55=BTCUSDT\n5",
    "0|25036=2\nXCN|25033=1|37=1|\(fixOrder)|18=6\nXAK|11=b|37=1|55=BTCUSDT|38=1\nq|11=c|55=BTCUSDT|530=1",
    "0\nE|25014=l|1385=1|73=2|11=b|55=BTCUSDT|54=2|40=3|38=0.01|1102=1|1109=D|25010=1|25011=2|25012=1|"
      + "25013=2|\(fixOrder)|18=6|25010=1|25011=1|25012=0|25013=2",
    "0|9406=Y|26001=7-0-1\nXLQ|6136=q\n1|112=t",
    "1\nx|320=i|559=4\nV|262=m|263=1|264=5|146=1|55=BTCUSDT|267=2|269=0|269=1\nV|262=m|263=2",
  ]

  private static let queries = [
    "symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=0.01&price=60000.00&timestamp=1",
    "symbols=%5B%22BTCUSDT%22%5D&limit=+5&&x", "timestamp=1&signature=a0b1&recvWindow=5000",
    "price=1&x=1&s%69de=2\nside=1&x=2&x=3&type=4&y=5",
    (0..<63).map { "p\($0)" }.joined(separator: "&") + "&price\np1",
  ]
  private static let signatures = [
    "MCowBQYDK2VwAyEA11qYAYKxCrfVS/7TyWQHOg7hcvPapiMlrwIaaPcHURo=",
    "-----BEGIN PUBLIC KEY-----\nMCowBQYDK2VwAyEA11qYAYKxCrfVS/7TyWQHOg7hcvPapiMlrwIaaPcHURo=\n"
      + "-----END PUBLIC KEY-----\n",
  ]
  /// The first character selects the route.
  private static let orders = (0..<128).map { route in
    String(Character(Unicode.Scalar(UInt8(route))))
      + "symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=0.01&price=60000"
      + "&newClientOrderId=a&orderId=1"
  }
  private static let messages = [
    #"{"id":"a-1","method":"order.place","params":{"symbol":"BTCUSDT","side":"SELL","type":"MARKET","#
      + #""quantity":"0.01","apiKey":"K","timestamp":1790000000000,"signature":"00"}}"#,
    #"{"method":"SUBSCRIBE","params":["btcusdt@trade","btcusdt@kline_1m@+08:00"],"id":1}"#,
    #"{"\u0069d":"\n","method":"v3\/p\u0069ng","par\u0061ms":{"s\u0069de":"\u0042UY","\/":"\/"}}"#,
    #"{"method":"SET_PROPERTY","params":["combined",true],"id":null}"#,
    #"[1,-0.5e+3,"\ud83d\ude00\n\u0000",{"a":{},"b":[null,true,false]}]"#,
    #"{"id":1,"method":"v3/depth","params":{"symbol":"BTCUSDT","limit":5,"returnRateLimits":false}}"#,
  ]

  private static let frames: [[UInt8]] = [
    [0x81, 0x85, 1, 2, 3, 4, 0x69, 0x67, 0x6F, 0x68, 0x6E],
    [0x01, 0x81, 0, 0, 0, 0, 0x61, 0x89, 0x80, 1, 2, 3, 4, 0x80, 0x81, 0, 0, 0, 0, 0x62],
    [0x81, 0xFE, 0, 126, 0, 0, 0, 0] + [UInt8](repeating: 0x20, count: 126),
    [0x88, 0x82, 0, 0, 0, 0, 0x03, 0xE8],
  ]

  private static let proxyLines = [
    "PROXY TCP4 192.0.2.7 192.0.2.1 56324 443\r\nGET / HTTP/1.1\r\n",
    "PROXY TCP6 2001:db8::1 2001:db8::2 1 2\r\n", "PROXY UNKNOWN\r\n",
    "192.0.2.7, 127.0.0.1", "[2001:db8::1]:80,127.0.0.1:1",
  ]
  private static let proxyHeaders: [[UInt8]] = {
    let mark: [UInt8] = [13, 10, 13, 10, 0, 13, 10, 0x51, 0x55, 0x49, 0x54, 10]
    let ends: [UInt8] = [192, 0, 2, 7, 192, 0, 2, 1, 1, 2, 1, 187]
    return [
      mark + [0x21, 0x11, 0, 12] + ends, mark + [0x20, 0, 0, 0],
      mark + [0x21, 0x21, 0, 39] + [UInt8](repeating: 1, count: 36) + [3, 0, 0],
    ]
  }()

  private static var peerMessages: [[UInt8]] {
    let id = EntryID(term: Term(3), index: LogIndex(7))
    let entry = Entry(
      id: EntryID(term: Term(3), index: LogIndex(8)), kind: .command, payload: [1, 2, 3])
    let bodies: [Message.Body] = [
      .preVoteRequest(last: id), .voteRequest(last: id, transfer: true),
      .append(
        Message.Append(
          previous: id, entries: [entry], commit: LogIndex(6), compactable: LogIndex(1))),
      .appendResponse(.conflict(previous: LogIndex(7), hint: id)),
      .heartbeat(Message.Heartbeat(commit: id, compactable: LogIndex(1), round: 9)),
      .readResponse(ticket: 1, index: LogIndex(7)), .standingRequest(nonce: 5),
    ]
    let messages =
      bodies.map { body in
        PeerMessage(
          wall: 1, .raft(Message(from: NodeID(1), to: NodeID(2), term: Term(3), body: body)))
      } + [
        PeerMessage(
          wall: 1,
          .forward(PeerMessage.Forward(boot: 1, epoch: 2, number: 3, requests: [[1, 2], []]))),
        PeerMessage(wall: 1, .age(4)), PeerMessage(wall: 1, .health(.lowSpace)),
      ]
    return messages.map { message in
      var writer = ByteWriter()
      PeerCodec.encode(message, into: &writer)
      return writer.bytes
    }
  }
}
