// LeaderCommands: shows the leader and transfers leadership.

import ArgumentParser
import Glibc
import Remote
import Support
import Wire

struct LeaderCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "leader", abstract: "Show the leader, or transfer leadership.",
    subcommands: [LeaderShow.self, LeaderTransfer.self], defaultSubcommand: LeaderShow.self)
}

extension StatusPoll {
  /// The node that reports being leader in the highest term.
  var leader: (url: NodeURL, status: JSONValue)? {
    let leaders = results.compactMap { node -> (url: NodeURL, status: JSONValue)? in
      guard case .success(let status) = node.result, status["role"]?.text == "leader" else {
        return nil
      }
      return (node.url, status)
    }
    return leaders.max { ($0.status["term"]?.integer ?? 0) < ($1.status["term"]?.integer ?? 0) }
  }

  static func show(_ leader: (url: NodeURL, status: JSONValue), _ printing: OutputOptions) {
    let fields = ["id", "term", "clientAddress", "pid"].compactMap { name in
      leader.status[name].map { JSONValue.Field(name, $0) }
    }
    printing.show(.object([.init("url", .string(leader.url.description))] + fields))
  }
}

struct LeaderShow: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "show", abstract: "Show the current leader.")
  @OptionGroup var cluster: ClusterOptions

  func run() throws {
    let poll = StatusPoll(try cluster.client())
    try poll.requireResponse()
    guard let leader = poll.leader else {
      throw CtlFailure("none of the reachable nodes is the leader")
    }
    StatusPoll.show(leader, cluster.printing)
  }
}

struct LeaderTransfer: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "transfer", abstract: "Transfer leadership to another voter.",
    discussion: "Waits until the transfer is complete.")

  @Option(
    help: ArgumentHelp(
      "The id of the new leader. Default: the most up-to-date voter.", valueName: "id"))
  var to: UInt64?

  @OptionGroup var cluster: ClusterOptions

  func run() throws {
    let client = try cluster.client()
    let before = StatusPoll(client)
    try before.requireResponse()
    if let mismatch = before.mismatch { throw CtlFailure(mismatch) }
    guard let old = before.leader else {
      throw CtlFailure("none of the reachable nodes is the leader")
    }
    let id = old.status["id"]?.integer
    _ = try client.withURLs([old.url]).send(
      .post("leader/transfer") { w in
        if let to { w.field("to", to) }
      })
    let end = HTTPClientRequest.now() + client.seconds
    while HTTPClientRequest.now() < end {
      if let new = StatusPoll(client).leader,
        to.map({ new.status["id"]?.unsigned == $0 }) ?? (new.status["id"]?.integer != id)
      {
        return StatusPoll.show(new, cluster.printing)
      }
      usleep(50_000)
    }
    throw CtlFailure("the transfer timed out; node \(old.status.cell("id")) still leads")
  }
}
