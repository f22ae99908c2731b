// NoticeCommand: shows and sets the notice to all customers, such as planned maintenance.

import ArgumentParser
import Support

struct NoticeCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "notice",
    abstract: "Show or set the notice that customers see in the web interface.",
    discussion: """
      Times are in UTC, such as 2030-12-31T18:00. The notice appears immediately, even if \
      --from is in the future, and replaces any previous notice.
      """)
  @Argument(help: "The text of the notice. Omit it to show the current notice.") var text: String?
  @Option(help: "The start of the announced period. Default: now.") var from: String?
  @Option(help: "The end of the announced period, when the notice disappears.") var until: String?
  @Flag(
    help: """
      Report maintenance in GET /sapi/v1/system/status during the period. This does not halt \
      trading.
      """) var stop = false
  @Flag(help: "Remove the notice.") var none = false
  @OptionGroup var cluster: ClusterOptions

  func validate() throws {
    if none, text != nil {
      throw ValidationError("--none cannot be combined with the text of a notice")
    }
    if text != nil, until == nil {
      throw ValidationError("--until is required when setting a notice")
    }
    if text == nil, from != nil || until != nil || stop {
      throw ValidationError("--from, --until and --stop require the text of the notice")
    }
  }

  func run() throws {
    guard text != nil || none else { return try cluster.show(.get("notice"), table: Self.line) }
    try cluster.show(
      .post("notice") { w in
        guard let text else {
          w.key("text")
          return w.null()
        }
        w.field("text", text)
        if let from { w.field("from", from) }
        if let until { w.field("until", until) }
        w.field("stops", stop)
      }, table: Self.line)
  }

  /// Formats the notice on one line.
  static func line(_ response: JSONValue) -> String {
    guard let notice = response["notice"], notice != .null else {
      return "No notice is set."
    }
    let stop = notice["stops"] == .bool(true) ? " (maintenance)" : ""
    return "\(notice.time("begins")) to \(notice.time("ends"))\(stop): \(notice.cell("text"))"
  }
}
