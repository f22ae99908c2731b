// FIXClient: one account's FIX order entry session in a load.
//
// It shares no code with the server, so a run also checks the server's encoding.
// Not here: splitting the stream into messages (MessageSocket), scheduling (LoadGenerator).

import Glibc

final class FIXClient {
  /// The meaning of a message from the node.
  enum Received {
    /// The first message about request `id`. `code` is 0 or Binance's error code.
    case response(id: Int, code: Int, orderID: Int?)
    /// A later report about an order, such as a fill.
    case report
    /// A session message that needs nothing more.
    case session
    /// A Logout, or a message that a run does not expect.
    case failure
  }

  private static let senderID: StaticString = "BENCH"

  private let socket: MessageSocket
  private let key: FIXKey
  private let symbols: [[UInt8]]
  private let acknowledgementsOnly: Bool
  private(set) var isLoggedOn = false
  private var sequence = 0
  /// The sequence number of each unanswered request, by `Self.key(number:isCancel:)`.
  private var unanswered: [Int: Int] = [:]
  private var sendingTime: (milliseconds: Int, text: [UInt8]) = (0, [])
  private var body: [UInt8] = []
  private var message: [UInt8] = []

  init(on socket: MessageSocket, key: FIXKey, symbols: [String], acknowledgementsOnly: Bool) {
    (self.socket, self.key, self.acknowledgementsOnly) = (socket, key, acknowledgementsOnly)
    self.symbols = symbols.map { Array($0.utf8) }
  }

  // MARK: Sending

  /// Starts a new session on a connection that has just opened.
  func logOn() {
    (isLoggedOn, sequence, unanswered) = (false, 0, [:])
    begin("A", time: Int(wallMilliseconds()))
    let signature = key.sign("A\u{1}\(Self.senderID)\u{1}SPOT\u{1}1\u{1}".utf8 + sendingTime.text)
    let fields = [
      "95=\(signature.utf8.count)", "96=\(signature)", "98=0", "108=30", "141=Y",
      "553=\(key.apiKey)", "25035=2", "25036=\(acknowledgementsOnly ? 2 : 1)",
    ]
    for field in fields { body += "\u{1}\(field)".utf8 }
    finish()
  }

  /// Queues an order or a cancel, and returns the ID that its response will have. `time` is in Unix
  /// milliseconds.
  func send(_ request: FlowRequest, time: Int) -> Int {
    let (order, isCancel) = (request.order, request.kind == .cancel)
    begin(isCancel ? "F" : "D", time: time)
    body.append(text: isCancel ? "\u{1}11=cancel-" : "\u{1}11=sustained-")
    body.append(number: order.number)
    if isCancel {
      body.append(text: "\u{1}37=")
      body.append(number: order.id)
    } else {
      body.append(text: "\u{1}38=")
      body.append(number: Int(order.steps), decimals: 5)
      body.append(text: "\u{1}40=2\u{1}44=")
      body.append(number: Int(order.ticks), decimals: 2)
      body.append(text: order.isBuy ? "\u{1}54=1\u{1}59=1" : "\u{1}54=2\u{1}59=1")
    }
    body.append(text: "\u{1}55=")
    body += symbols[Int(order.symbol)]
    finish()
    unanswered[Self.key(number: order.number, isCancel: isCancel)] = sequence
    return sequence
  }

  private static func key(number: Int, isCancel: Bool) -> Int { 2 &* number &+ (isCancel ? 1 : 0) }

  private func begin(_ type: StaticString, time: Int) {
    if time != sendingTime.milliseconds { sendingTime = (time, Self.timestamp(time)) }
    sequence += 1
    body.removeAll(keepingCapacity: true)
    body.append(text: "35=")
    body.append(text: type)
    body.append(text: "\u{1}34=")
    body.append(number: sequence)
    body.append(text: "\u{1}49=")
    body.append(text: Self.senderID)
    body.append(text: "\u{1}56=SPOT\u{1}52=")
    body += sendingTime.text
  }

  private func finish() {
    body.append(1)
    message.removeAll(keepingCapacity: true)
    message.append(text: "8=FIX.4.4\u{1}9=")
    message.append(number: body.count)
    message.append(1)
    message += body
    let sum = message.reduce(0 as UInt8, &+)
    message.append(text: sum < 10 ? "10=00" : sum < 100 ? "10=0" : "10=")
    message.append(number: Int(sum))
    message.append(1)
    socket.send(message)
  }

  private static func timestamp(_ milliseconds: Int) -> [UInt8] {
    var (seconds, parts) = (time_t(milliseconds / 1000), tm())
    gmtime_r(&seconds, &parts)
    var text = [CChar](repeating: 0, count: 32)
    let count = strftime(&text, text.count, "%Y%m%d-%H:%M:%S.", &parts)
    return text[..<count].map { UInt8($0) } + String(1000 + milliseconds % 1000).utf8.dropFirst()
  }

  // MARK: Receiving

  /// Classifies a message, and answers it if it is a TestRequest.
  func receive(_ message: UnsafeRawBufferPointer) -> Received {
    var scanner = ByteScanner(message)
    guard scanner.skip(past: "\u{1}35=") else { return .failure }
    if scanner.isAt("8\u{1}") || scanner.isAt("9\u{1}") { return receiveReport(scanner) }
    if scanner.isAt("3\u{1}") { return receiveReject(scanner) }
    if scanner.isAt("A\u{1}") {
      isLoggedOn = true
    } else if scanner.isAt("1\u{1}"), scanner.skip(past: "\u{1}112=") {
      begin("0", time: Int(wallMilliseconds()))
      body.append(text: "\u{1}112=")
      body += message[scanner.position...].prefix { $0 != 1 }
      finish()
    } else if !scanner.isAt("0\u{1}"), !scanner.isAt("B\u{1}") {
      return .failure
    }
    return .session
  }

  private func receiveReport(_ start: ByteScanner) -> Received {
    var scanner = start
    guard scanner.skip(past: "\u{1}11=") else { return .failure }
    let isCancel = scanner.isAt("cancel-")
    guard let number = scanner.number(after: "-"),
      let id = unanswered.removeValue(forKey: Self.key(number: number, isCancel: isCancel))
    else { return .report }
    return .response(
      id: id, code: start.field("\u{1}25016=") ?? 0, orderID: start.field("\u{1}37="))
  }

  private func receiveReject(_ start: ByteScanner) -> Received {
    guard let id = start.field("\u{1}45="), let code = start.field("\u{1}25016="),
      let index = unanswered.firstIndex(where: { $0.value == id })
    else { return .failure }
    unanswered.remove(at: index)
    return .response(id: id, code: code, orderID: nil)
  }
}

extension ByteScanner {
  /// Returns the number after `tag` without moving, because FIX fields may come in any order.
  fileprivate func field(_ tag: StaticString) -> Int? {
    var scanner = self
    return scanner.number(after: tag)
  }
}
