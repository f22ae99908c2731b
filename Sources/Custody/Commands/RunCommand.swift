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
      While another excustody serves the network, it waits as a standby. It logs to standard error.
      """)
  @OptionGroup var options: ConfigOption

  func run() throws {
    let settings = try options.settings()
    let monitor = Monitor(settings)
    var lease = Lease()
    // The first connector takes the journal's lock before anything else starts.
    var connector: (any ChainConnector)? = try open(settings, withArchive: false)
    signal(SIGPIPE, SIG_IGN)
    if let address = settings.metricsAddress { try MonitorServer.start(at: address, monitor) }
    let assets = settings.assetNames.joined(separator: ", ")
    Log.info("excustody \(ProductVersion.current) for \(assets) on \(settings.network)")
    while true {
      lease = try serve(connector.take() ?? open(settings, withArchive: false), lease, monitor)
      lease = try takeOver(settings, lease)
    }
  }

  /// Waits for the journal during an emergency stop, because `evacuate` takes it whenever it is free.
  private func open(_ settings: any ChainSettings, withArchive: Bool) throws -> any ChainConnector {
    var isLogged = false
    while true {
      do {
        return try settings.makeConnector(withArchive: withArchive)
      } catch let error as CustodyError where error.kind == .journalInUse {
        guard try PaymentStop(settings.common).isSet else { throw error }
        if !isLogged {
          Log.info(
            "waiting for the journal \(settings.journal), which an evacuation or another connector holds"
          )
        }
        isLogged = true
        usleep(200_000)
      }
    }
  }

  /// Runs rounds until the journal must learn the work of another connector.
  private func serve(_ connector: any ChainConnector, _ lease: Lease, _ monitor: Monitor) throws
    -> Lease
  {
    connector.castle.lease = lease
    while true {
      do {
        try connector.round()
        monitor.completed(connector.gauges, findings: connector.openFindings.map(\.text))
      } catch let error as CustodyError where error.kind != .journal {
        monitor.paused(error.pause, error.description, findings: connector.openFindings.map(\.text))
        if error.pause == .takeover { return connector.castle.lease }
      }
      usleep(UInt32(connector.castle.settings.pollMilliseconds) * 1_000)
    }
  }

  /// Reconciles once. If that fails, the next round asks for another attempt.
  private func takeOver(_ settings: any ChainSettings, _ lease: Lease) throws -> Lease {
    let connector = try open(settings, withArchive: true)
    connector.castle.lease = lease
    // Opening the journal can outlast a renewal, which would otherwise pause this takeover again.
    (connector.castle.lease.isTakeover, connector.castle.lease.isReconciling) = (true, true)
    do {
      try connector.inheritStop(destination: settings.coldAddress ?? "")
      try connector.reconcile(Resolutions())
    } catch let error as CustodyError where error.kind != .journal {
      Log.warning("the takeover failed: \(error)")
    }
    if connector.castle.lease.grant?.isBehind != false {
      for finding in connector.openFindings { Log.warning(finding.text) }
      sleep(UInt32(connector.castle.settings.leaseSeconds))
    }
    var next = connector.castle.lease
    (next.isReconciling, next.isTakeover, next.grant) = (false, false, nil)
    return next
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
