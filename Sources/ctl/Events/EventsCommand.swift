// EventsCommand: prints the exchange's stored events, or exports them to another system (change data capture, CDC).
//
// Invariants: a reader that resumes after its last event receives each event once, from any node.
// If a restore has lost that event, the reader receives `exchangeRestored`, and then stops unless
// the operator has allowed it to continue.
// Not here: the event format (EventHandlers), export destinations (EventSink).

import ArgumentParser
import Glibc
import Schema
import Support

struct EventsCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "events",
    abstract: "Stream or export trades, orders, funds movements and other changes as JSON Lines.",
    subcommands: [Tail.self, Export.self])

  struct Tail: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "tail", abstract: "Print events as they occur, until interrupted.")
    @Option(help: "The first sequence number, or 'oldest'. Default: new events only.")
    var from: String?
    @Flag(help: "Exit after the latest event.") var once = false
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      let client = try cluster.client()
      var pages = EventPages(client: client, start: try Self.firstPage(from, client))
      while true {
        let lines: [UInt8]
        do throws(CtlFailure) { lines = try pages.next() } catch {
          if error.errorCode == RestoreBreak.errorCode,
            let lost = (pages.last ?? from).flatMap({ EventMark($0) })
          {
            try writeLines(RestoreBreak(after: lost.description, client).lines)
          }
          throw error
        }
        try writeLines(lines)
        if lines.isEmpty {
          if once { return }
          usleep(EventPages.pollInterval)
        }
      }
    }

    private static func firstPage(_ from: String?, _ client: AdminClient) throws -> String {
      switch from {
      case "oldest": return ""
      case let number?: return "&from=\(percentEncoded(component: number.utf8))"
      case nil:
        let applied = try client.send(.get("status"))["appliedIndex"]?.unsigned ?? 0
        return "&from=\(applied + 1)-0"
      }
    }
  }

  struct Export: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "export",
      abstract:
        "Export events to a file, S3, Kafka or a webhook, resuming after the last exported event.",
      discussion: """
        The first run starts at the oldest retained event. Each page is stored before the next \
        is requested. With --follow, the export retries while nodes, object stores or brokers \
        are down.

        A bucket (s3://BUCKET/FOLDER) receives one object per page, named after the preceding \
        sequence number. The standard AWS settings apply: AWS_REGION, AWS_ENDPOINT_URL, access \
        keys, a profile or a role.

        A topic (kafka://HOST:PORT,HOST:PORT/TOPIC) receives one message per event, in order, \
        in partition 0. The key is the symbol or the account. Kafka requires librdkafka 1.0 or \
        later.

        For redundancy, several exports can write to the same bucket folder or topic.

        A URL (https://HOST/PATH) receives one signed POST per event, in order and at least once, as Standard \
        Webhooks specifies. It needs --secret-file and --position-file.

        If a restore has lost exported events, the export delivers exchangeRestored and exits with 1, unless \
        --continue-after-restore is given.
        """)
    @Option(help: "A file, s3://BUCKET/FOLDER, kafka://HOST:PORT/TOPIC or https://HOST/PATH.")
    var to: String
    @Flag(help: "Keep exporting new events until interrupted.") var follow = false
    @Option(
      help: ArgumentHelp(
        """
        A file of librdkafka properties, such as TLS and SASL settings, one NAME=VALUE per \
        line.
        """,
        valueName: "file"))
    var kafkaProperties: String?
    @Option(
      help: ArgumentHelp(
        """
        Continue after a restore has lost exported events. The consumer must undo them when it receives \
        exchangeRestored. The export lists the restores that it has passed in this file.
        """, valueName: "file"))
    var continueAfterRestore: String?
    @OptionGroup var webhook: WebhookOptions
    @OptionGroup var cluster: ClusterOptions

    private var isWebhook: Bool {
      ["https://", "http://"].contains(where: to.lowercased().hasPrefix)
    }

    func validate() throws {
      guard isWebhook || !webhook.isUsed else {
        throw ValidationError(
          "--secret-file, --position-file, --type and --receiver-ca need --to https://HOST/PATH")
      }
    }

    func run() throws {
      let client = try cluster.client()
      var lastError = ""
      while true {
        do throws(CtlFailure) {
          return try export(client)
        } catch {
          guard follow, error.isTransient else { throw error }
          // Report each distinct error once, because an outage may last for hours.
          if error.description != lastError { printError("exctl: waiting to retry: \(error)\n") }
          lastError = error.description
          usleep(4 * EventPages.pollInterval)
        }
      }
    }

    private func export(_ client: AdminClient) throws(CtlFailure) {
      let sink = try openSink()
      let passed = try continueAfterRestore.map(PassedRestores.init)
      if let restore = sink.storedBreak {
        guard let passed else { throw Self.stopped("a restore has lost exported events") }
        try passed.add([restore])
      }
      var pages = EventPages(client: client, start: "")
      while true {
        pages.last = sink.last
        let lines = try nextPage(&pages, for: sink, passed)
        try passed?.add(in: lines)
        if !lines.isEmpty { try sink.append(lines) }
        if lines.isEmpty {
          if !follow { return }
          usleep(EventPages.pollInterval)
        }
      }
    }

    private func nextPage(
      _ pages: inout EventPages, for sink: any EventSink, _ passed: PassedRestores?
    )
      throws(CtlFailure) -> [UInt8]
    {
      do {
        return try pages.next()
      } catch {
        guard error.errorCode == RestoreBreak.errorCode, let lost = sink.last else { throw error }
        let found = try RestoreBreak(after: lost, pages.client)
        guard let passed else {
          try sink.stop(with: found.lines)
          throw Self.stopped("event \(lost) has been replaced by a restore")
        }
        try passed.check(found.restore, pages.client)
        printError(
          "exctl: a restore has lost the events after \(found.restore.lastValid); continuing\n")
        return found.lines
      }
    }

    private static func stopped(_ problem: String) -> CtlFailure {
      CtlFailure(
        "\(problem); if the consumer undoes lost events, pass --continue-after-restore with a file for its notes"
      )
    }

    private func openSink() throws(CtlFailure) -> any EventSink {
      if isWebhook { return try EventWebhook(address: to, webhook, retries: follow) }
      if to.hasPrefix("s3://") { return try EventBucket(address: to) }
      if to.hasPrefix("kafka://") {
        return try EventTopic(address: to, properties: kafkaProperties)
      }
      return try EventFile(path: to)
    }
  }
}

/// Fetches consecutive pages of events.
struct EventPages {
  /// The polling interval when there are no new events, in microseconds.
  static let pollInterval: useconds_t = 250_000

  let client: AdminClient
  /// The query parameter that selects the first page. Empty to start at the oldest event.
  let start: String
  /// The sequence number of the last event read, or `nil` before the first.
  var last: String?

  /// Returns the next page, which is empty if there are no new events.
  mutating func next() throws(CtlFailure) -> [UInt8] {
    let position = last.map { "&after=\(percentEncoded(component: $0.utf8))" } ?? start
    let (response, url) = try client.rawResponse(.get("events?limit=1000\(position)"))
    if response.body.isEmpty { return [] }
    // An export would otherwise store this page again and again.
    guard let newest = eventNumber(response.body), newest != last else {
      throw CtlFailure(
        "\(url): the response is not the next page of events; check --admin-urls and any proxy",
        isTransient: true)
    }
    last = newest
    return response.body
  }
}
