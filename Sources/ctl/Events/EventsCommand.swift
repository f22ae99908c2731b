// EventsCommand: the stored events of the exchange, printed as they come, or carried to another system.
//
// Invariants: whoever goes on after the last event that it has gets each one once, from whichever node answers; where
// the exchange was put back to an older state and gives numbers out again, the node refuses to go on.
// Not here: what the lines say (AdminEvents), where they are carried to (EventSink).

import ArgumentParser
import Gateway
import Glibc

struct EventsCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "events",
    abstract: "Every trade, order, movement, balance and setting that changed, as lines of JSON.",
    subcommands: [Tail.self, Export.self])

  struct Tail: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Print events as they come, until interrupted.")
    @Option(help: "The number to begin with, or oldest (default: what happens from now on).")
    var from: String?
    @Flag(help: "End at the newest event.") var once = false
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      let client = try cluster.client()
      var pages = EventPages(client: client, place: try Self.place(from, client))
      while true {
        let lines = try pages.next()
        try writeLines(lines)
        if lines.isEmpty {
          if once { return }
          usleep(EventPages.pause)
        }
      }
    }

    private static func place(_ from: String?, _ client: AdminClient) throws -> String {
      switch from {
      case "oldest": return ""
      case let number?: return "&from=\(escaped(number))"
      case nil:
        let applied = try client.send(.get("status"))["appliedIndex"]?.integer ?? 0
        return "&from=\(applied + 1)-0"
      }
    }
  }

  struct Export: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Carry events to another system, going on where the last run ended.",
      discussion: """
        Each page is stored before the next one is asked for. The first run begins with the oldest events that are \
        kept. With --follow, nodes, stores and brokers that are down are waited for.

        A bucket (s3://BUCKET/FOLDER) gets an object a page, named by the number after which it begins. The \
        standard AWS settings apply: AWS_REGION, AWS_ENDPOINT_URL, access keys, a profile or a role.

        A topic (kafka://HOST:PORT,HOST:PORT/TOPIC) gets a message an event, all in partition 0 and in their order, \
        with the symbol or the account as key. It needs librdkafka 1.0 or later.

        Several exports into one folder or topic help each other.
        """)
    @Option(help: "A file, s3://BUCKET/FOLDER, or kafka://HOST:PORT/TOPIC.")
    var to: String
    @Flag(help: "Go on with what happens next, until interrupted.") var follow = false
    @Option(
      help: ArgumentHelp(
        "Properties of librdkafka, as lines of NAME=VALUE: TLS, SASL and their secrets.",
        valueName: "file"))
    var kafkaProperties: String?
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      let client = try cluster.client()
      var told = ""
      while true {
        do throws(CtlFailure) {
          return try carry(client)
        } catch {
          guard follow, error.passes else { throw error }
          // Once for each trouble: it may last for hours.
          if error.description != told { complain("exctl: waiting: \(error)\n") }
          told = error.description
          usleep(4 * EventPages.pause)
        }
      }
    }

    private func carry(_ client: AdminClient) throws(CtlFailure) {
      let store = try store()
      var pages = EventPages(client: client, place: "")
      while true {
        pages.last = store.last
        let lines = try pages.next()
        if !lines.isEmpty { try store.append(lines) }
        if lines.isEmpty {
          if !follow { return }
          usleep(EventPages.pause)
        }
      }
    }

    private func store() throws(CtlFailure) -> any EventSink {
      if to.hasPrefix("s3://") { return try EventBucket(address: to) }
      if to.hasPrefix("kafka://") {
        return try EventTopic(address: to, properties: kafkaProperties)
      }
      return try EventFile(path: to)
    }
  }
}

/// Asks for one page after the other, each after the last event that is there already.
struct EventPages {
  /// Between two questions at the end of the events, in microseconds.
  static let pause: useconds_t = 250_000

  let client: AdminClient
  /// Where the first page begins, as a part of the query; empty: at the oldest event.
  let place: String
  /// The number of the last event that was read; `nil`: none yet.
  var last: String?

  /// The next lines; empty if nothing more has happened.
  mutating func next() throws(CtlFailure) -> [UInt8] {
    let place = last.map { "&after=\(escaped($0))" } ?? place
    let lines = try client.answer(.get("events?limit=1000\(place)")).0.body
    last = eventNumber(lines) ?? last
    return lines
  }
}
