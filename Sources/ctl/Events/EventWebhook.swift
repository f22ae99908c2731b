// EventWebhook: delivers events as webhooks, signed as the Standard Webhooks specification describes.
//
// Invariants: an event is sent only after the receiver has accepted the previous one. The stored position never
// passes an undelivered event. Messages name only the server, because a path or query may hold a secret.
// Not here: fetching events and the retry loop (EventsCommand).

import Admin
import ArgumentParser
import Glibc
import Remote
import Schema
import Support
import Wire

/// The options of an export to a URL.
struct WebhookOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "A file with the signing secret: whsec_ and Base64. Each further line adds a signature.",
      valueName: "file"))
  var secretFile: String?
  @Option(help: ArgumentHelp("The file that stores the last delivered event.", valueName: "file"))
  var positionFile: String?
  @Option(
    help: ArgumentHelp(
      "Deliver only these comma-separated types. A final * matches any ending. exchangeRestored is always delivered.",
      valueName: "types")
  )
  var type: [String] = []
  @Option(
    help: ArgumentHelp(
      "CA certificates (PEM) that verify the receiver, replacing the system's.", valueName: "file"))
  var receiverCa: String?

  var isUsed: Bool {
    secretFile != nil || positionFile != nil || !type.isEmpty || receiverCa != nil
  }

  /// Returns the names that `--type` selects, ignoring case, or `nil` for all events.
  fileprivate func types() throws(CtlFailure) -> Set<String>? {
    let all = EventType.allCases.map(\.rawValue)
    var found: Set<String> = []
    for typed in type.flatMap({ $0.split { $0 == "," || $0 == ";" || $0.isWhitespace } }) {
      let pattern = typed.lowercased()
      let names = all.filter {
        pattern.last == "*"
          ? $0.lowercased().hasPrefix(pattern.dropLast()) : $0.lowercased() == pattern
      }
      if names.isEmpty {
        throw CtlFailure("'\(typed)' is not an event type; use \(all.joined(separator: ", "))")
      }
      found.formUnion(names)
    }
    guard found.isEmpty == type.isEmpty else {
      throw CtlFailure("--type is empty; name a type, or omit it for all events")
    }
    // Any receiver may have acted on an event that a restore has lost.
    return type.isEmpty ? nil : found.union([EventType.exchangeRestored.rawValue])
  }
}

/// An HTTP endpoint that receives one request per event.
final class EventWebhook: EventSink {
  private static let timeoutSeconds = 30.0
  private static let pauseSecondsMax: UInt32 = 60

  private var request: HTTPClientRequest
  private let keys: [HMACKey]
  private let types: Set<String>?
  private let position: PositionFile
  private let retries: Bool
  private(set) var last: String?
  private(set) var storedBreak: PassedRestore?
  /// The file with the latest break at which the export has stopped.
  private let breakPath: String
  private var keepsPosition = false

  /// - Parameter retries: whether a failed delivery is repeated until it succeeds.
  init(address: String, _ options: WebhookOptions, retries: Bool) throws(CtlFailure) {
    guard let (server, target) = NodeURL.split(address) else {
      throw CtlFailure(
        "--to is not a URL such as https://host/path, without credentials or a fragment")
    }
    guard let secretFile = options.secretFile, let positionFile = options.positionFile else {
      throw CtlFailure("an export to \(server) needs --secret-file and --position-file")
    }
    request = HTTPClientRequest("POST", server, target: target, seconds: Self.timeoutSeconds)
    (request.caFile, request.caSetting, request.allowsProxy) = (
      options.receiverCa, "--receiver-ca", true
    )
    (keys, types, self.retries) = (try Self.keys(in: secretFile), try options.types(), retries)
    position = try PositionFile(positionFile)
    last = try position.read()
    breakPath = positionFile + ".break"
    guard access(breakPath, F_OK) == 0 else { return }
    let line = try nonBlankLines(of: breakPath, what: "break file").last ?? ""
    let restore = RestoreBreak.restore(endingWith: Array(line.utf8))
    if restore?.sequence == last.flatMap({ EventMark($0) }) { storedBreak = restore }
  }

  private static func keys(in path: String) throws(CtlFailure) -> [HMACKey] {
    let lines = try nonBlankLines(of: path, what: "secret file")
    let secrets = lines.compactMap { Base64.decode($0.trimmingPrefix("whsec_").utf8) }.filter {
      (24...64).contains($0.count)
    }
    guard !lines.isEmpty, secrets.count == lines.count else {
      throw CtlFailure(
        "secret file \(path): each line must be whsec_ and 24 to 64 bytes in Base64, as from 'openssl rand -base64 32'"
      )
    }
    return secrets.map { HMACKey(secret: $0) }
  }

  func append(_ lines: [UInt8]) throws(CtlFailure) {
    var savedAt = HTTPClientRequest.now()
    for line in lines.split(separator: UInt8(ascii: "\n")) {
      guard let event = try? JSONValue.parse(Array(line), bytesMax: line.count),
        let sequence = event["sequence"]?.text,
        let type = event["type"]?.text, let time = event["time"]?.integer
      else { throw CtlFailure("the node has sent a malformed event after \(last ?? "the start")") }
      if types?.contains(type) ?? true {
        request.body =
          Array(#"{"type":"\#(type)","timestamp":"\#(CivilTime.iso(time))","data":"#.utf8) + line
          + [UInt8(ascii: "}")]
        try deliver(sequence)
      }
      if !keepsPosition { last = sequence }
      // A sync for each event would limit the rate.
      if HTTPClientRequest.now() - savedAt >= 1 {
        try position.write(last)
        savedAt = HTTPClientRequest.now()
      }
    }
    try position.write(last)
  }

  func stop(with lines: [UInt8]) throws(CtlFailure) {
    try replaceFile(breakPath, with: lines)
    // A valid position before the break's end would let the next run pass it.
    keepsPosition = true
    try append(lines)
    try position.write(eventNumber(lines))
  }

  private func deliver(_ id: String) throws(CtlFailure) {
    var pause: UInt32 = 1
    while case (let problem?, let response) = send(id) {
      if pause == 1 { try position.write(last) }
      // 410 Gone asks the sender to stop.
      guard retries, response?.status != 410 else {
        throw CtlFailure("event \(id) was not delivered: \(problem)")
      }
      let seconds = max(
        pause, min(response?.headers["retry-after"].flatMap { UInt32($0) } ?? 0, 3_600))
      printError("exctl: retrying event \(id) in \(seconds) s: \(problem)\n")
      sleep(seconds)
      pause = min(2 * pause, Self.pauseSecondsMax)
    }
    if pause > 1 { printError("exctl: delivered event \(id)\n") }
  }

  /// Signs the request with the current time, and sends it once.
  private func send(_ id: String) -> (problem: String?, HTTPClientResponse?) {
    let now = String(time(nil))
    let signed = Array("\(id).\(now).".utf8) + request.body
    request.headers = [
      ("Content-Type", "application/json"), ("User-Agent", "exctl"), ("webhook-id", id),
      ("webhook-timestamp", now),
      (
        "webhook-signature",
        keys.map { "v1," + Base64.encode($0.sign(signed[...])) }.joined(separator: " ")
      ),
    ]
    switch request.run() {
    case .failure(let error): return (error.description, nil)
    case .success(let response):
      let isAccepted = (200..<300).contains(response.status)
      return (
        isAccepted ? nil : "\(request.url) responded with status \(response.status)", response
      )
    }
  }
}
