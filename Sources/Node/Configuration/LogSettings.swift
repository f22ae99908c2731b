// Settings for the server log and the access log.
//
// Not here: writing logs (Node/Logs).

import Logging

/// The validated log settings.
struct LogSettings {
  var level: Logger.Level
  /// The path of the access log; `-` is standard output.
  var accessLog: String?
  var isJSON: Bool
  /// Orders that take longer than this many milliseconds are logged; 0 disables the slow order log.
  var slowMilliseconds: Int

  init(_ sources: SettingSources) throws(SettingError) {
    level = .info
    if let value = sources[.logLevel] {
      guard let known = Logger.Level(rawValue: value.text.lowercased()) else {
        throw value.invalid(
          "'\(value.text)' is not a log level (trace, debug, info, notice, warning, error)"
        )
      }
      level = known
    }
    accessLog = sources[.accessLog]?.text
    isJSON = try sources.choice(.logFormat, ["text": false, "json": true]) ?? false
    slowMilliseconds = try sources.number(.slow, 0...60_000) ?? 0
  }
}
