// RunCommand: runs the connector until the process is stopped.
//
// There is no shutdown procedure, because a signal may end the process at any point.

import ArgumentParser
import Glibc
import Support

struct RunCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "run", abstract: "Report deposits and pay withdrawals until stopped.",
    discussion: """
      The connector pauses while Castle or the chain node is unavailable, and resumes by itself. \
      It logs to standard error.
      """)
  @OptionGroup var options: ConfigOption

  func run() throws {
    let settings = try options.settings()
    let (connector, monitor) = (try settings.makeConnector(withArchive: false), Monitor(settings))
    signal(SIGPIPE, SIG_IGN)
    if let address = settings.metricsAddress { try MonitorServer.start(at: address, monitor) }
    let assets = settings.assetNames.joined(separator: ", ")
    Log.info("excustody \(ProductVersion.current) for \(assets) on \(settings.network)")
    while true {
      do {
        try connector.round()
        monitor.completed(connector.gauges, findings: connector.openFindings.map(\.text))
      } catch let error as CustodyError where error.kind != .journal {
        monitor.paused(error.pause, error.description, findings: connector.openFindings.map(\.text))
      }
      usleep(UInt32(settings.pollMilliseconds) * 1_000)
    }
  }
}

extension CustodyError {
  /// The reason to show if this error ends a round.
  fileprivate var pause: Pause {
    switch kind {
    case .paused(let reason): reason
    case .rejected: .castle
    case .node, .unpayable, .failed, .journal, .journalInUse: .chainDown
    }
  }
}
