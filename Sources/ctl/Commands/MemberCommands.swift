// MemberCommands: lists and changes the members of the cluster.
//
// Not here: the rules for membership changes (Raft, behind the admin API).

import ArgumentParser
import Glibc
import Remote
import Support

struct MemberCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "member", abstract: "List and change the members of the cluster.",
    discussion: """
      First start the new node with an empty data directory, an id that has never been used, \
      and --peers listing itself and the current members. Then run 'add' or 'replace'.
      """,
    subcommands: [
      MemberList.self, MemberAdd.self, MemberPromote.self, MemberRemove.self, MemberReplace.self,
    ])
}

struct MemberList: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "list", abstract: "Show the members, as the leader sees them.")
  @OptionGroup var cluster: ClusterOptions

  func run() throws {
    let members = try Self.members(try cluster.client())
    cluster.printing.show(members) {
      var table = Table("ID", "TYPE", "ADDRESS", "PRIORITY", "MATCH INDEX", "STATE")
      for member in members.elements ?? [] {
        table.add(
          member.cell("id"), member.cell("standing"), member.cell("address"),
          member.cell("priority"), member.cell("matchIndex"), Self.state(member))
      }
      return table.text
    }
  }

  /// Returns the leader's member list, or another node's if there is no leader.
  static func members(_ client: AdminClient) throws -> JSONValue {
    let poll = StatusPoll(client)
    try poll.requireResponse()
    return (poll.leader?.status ?? poll.statuses[0])["members"] ?? .array([])
  }

  private static func state(_ member: JSONValue) -> String {
    var words: [String] = []
    if member["suspect"] == .bool(true) { words.append("repairing its log") }
    if let old = member["replacing"]?.integer {
      words.append("replacing node \(old)")
    } else if member["promoting"] == .bool(true) {
      words.append("becoming a voter")
    }
    if let text = member["replication"]?.text, !text.isEmpty { words.append(text) }
    return words.joined(separator: ", ")
  }
}

/// The options that all membership changes share.
struct MemberOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp("The maximum time to wait for the change, in seconds.", valueName: "seconds")
  )
  var wait: Double = 60

  @OptionGroup var cluster: ClusterOptions

  /// Sends the change to the leader, and waits until `done` holds for the leader's members.
  ///
  /// Transient rejections are retried: there may be no leader yet, a newly started node may be
  /// silent or lagging, and the previous change appears in the member list before it is committed.
  func change(
    _ action: String, body: @escaping (inout JSONWriter) -> Void,
    until done: @escaping ([JSONValue]) -> Bool
  ) throws {
    let client = try cluster.client()
    let end = HTTPClientRequest.now() + wait
    // Most rejections clear once an election finishes. After that the operator needs to know the reason for the wait.
    let quietUntil = HTTPClientRequest.now() + 2
    var reported: String?
    var response: JSONValue
    while true {
      do throws(CtlFailure) {
        response = try client.send(.post("members/" + action, isIdempotent: false, body))
        break
      } catch {
        guard Self.isRetryable(error), HTTPClientRequest.now() < end else { throw error }
        let reason = error.errorCode ?? error.description
        if HTTPClientRequest.now() > quietUntil, reason != reported {
          reported = reason
          let left = (end - HTTPClientRequest.now()).rounded(.up)
          printError("exctl: \(error) (retrying for up to \(Int(min(left, 1e9))) s; see --wait)\n")
        }
        usleep(100_000)
      }
    }
    while HTTPClientRequest.now() < end {
      if let members = try? MemberList.members(client).elements, done(members) {
        return cluster.printing.show(response) { "done" }
      }
      usleep(100_000)
    }
    throw CtlFailure(
      """
      the change was accepted but has not finished after \(wait) s; follow it with 'exctl \
      member list'
      """)
  }
}

extension MemberOptions {
  /// Returns whether the rejection is transient.
  static func isRetryable(_ failure: CtlFailure) -> Bool {
    ["notLeader", "handingOver", "notCommittedYet", "changeInFlight", "notHeardFrom", "lagging"]
      .contains(failure.errorCode)
  }
}

extension [JSONValue] {
  fileprivate func standing(of id: UInt64) -> String? {
    first { $0["id"]?.integer == Int64(exactly: id) }?["standing"]?.text
  }
}

struct MemberAdd: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "add",
    abstract: "Add a node as a learner, and promote it to voter once it has caught up."
  )
  @Argument(help: "The id of the new node, which must be running.") var id: UInt64
  @Flag(help: "Keep the node as a learner, which replicates the log but does not vote.")
  var learner = false
  @OptionGroup var options: MemberOptions

  func run() throws {
    let wanted = learner ? "learner" : "voter"
    try options.change(
      "add",
      body: { w in
        w.field("id", id)
        w.field("learner", learner)
      }, until: { $0.standing(of: id) == wanted })
  }
}

struct MemberPromote: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "promote", abstract: "Promote a learner that has caught up to voter.")
  @Argument(help: "The id of the learner.") var id: UInt64
  @OptionGroup var options: MemberOptions

  func run() throws {
    try options.change(
      "promote", body: { $0.field("id", id) }, until: { $0.standing(of: id) == "voter" })
  }
}

struct MemberRemove: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "remove", abstract: "Remove a voter or a learner.")
  @Argument(help: "The id of the member.") var id: UInt64
  @OptionGroup var options: MemberOptions

  func run() throws {
    try options.change(
      "remove", body: { $0.field("id", id) }, until: { $0.standing(of: id) == nil })
  }
}

struct MemberReplace: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "replace",
    abstract: "Replace a voter with a new node in one step, once the new node has caught up.")
  @Argument(help: "The id of the voter to remove.") var id: UInt64
  @Option(name: .customLong("with"), help: "The id of the new node, which must be running.")
  var with: UInt64
  @OptionGroup var options: MemberOptions

  func run() throws {
    try options.change(
      "replace",
      body: { w in
        w.field("id", id)
        w.field("with", with)
      }, until: { $0.standing(of: id) == nil && $0.standing(of: with) == "voter" })
  }
}
