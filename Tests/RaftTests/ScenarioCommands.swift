// ScenarioCommands: the commands available in transcripts.
//
// Not here: recording the results (Scenario) and the cluster itself (TestCluster).

import Raft

extension Scenario {
  func perform(_ words: [String]) {
    let ids = words.dropFirst().compactMap(UInt64.init)
    let first = ids.first ?? 0
    switch words[0] {
    case "nodes": bootstrap(Array(words.dropFirst()))
    case "elect": cluster.elect(first, Array(ids.dropFirst()))
    case "settle": if ids.isEmpty { cluster.exchange() } else { cluster.exchange(ids) }
    case "run": run(ids)
    case "tick": cluster.tick(first, ids.count > 1 ? Int(ids[1]) : 1)
    case "propose": propose(first, ids.count > 1 ? Int(ids[1]) : 1)
    case "fill": fill(ids)
    case "without": run(ids, losing: words[1])
    case "read": cluster.read(first, ids[1])
    case "apply": for id in ids { cluster.applyAll(id) }
    case "lost": cluster.peerLost(first, ids[1])
    case "stepdown": stepDown(first)
    case "transfer": transfer(first, to: ids.count > 1 ? ids[1] : nil)
    case "priority": priority(ids)
    case "member": change(first, Array(words.dropFirst(2)))
    case "members": members(first)
    case "show": for id in ids { said.append(state(cluster[id])) }
    case "pool": said += cluster.pool.map(Self.describe)
    default: performOnDiskOrNetwork(words, ids, first)
    }
  }

  private func performOnDiskOrNetwork(_ words: [String], _ ids: [UInt64], _ first: UInt64) {
    switch words[0] {
    case "crash": for id in ids { cluster.crash(id) }
    case "start": for id in ids { cluster.start(id) }
    case "hold": for id in ids { cluster.heldDisks.insert(NodeID(id)) }
    case "persist": persist(first, words.count > 2 ? Int(ids[1]) : nil)
    case "release":
      for id in ids {
        cluster.heldDisks.remove(NodeID(id))
        cluster.persist(id)
      }
    case "lose": cluster[first].disk.lose(after: LogIndex(ids[1]))
    case "damage":
      let isEndKnown = !words.contains("unknown")
      if words.contains("removal") {
        cluster[first].corruptTruncation(isEndKnown: isEndKnown)
      } else {
        cluster[first].corrupt(after: LogIndex(ids[1]), isEndKnown: isEndKnown)
      }
    case "unreadable": cluster[first].loseHardState()
    case "store": cluster[first].stored = LogIndex(cluster.commit(first))
    case "cut": cluster.compact(first, ids[1])
    case "fetch": cluster.serveFetches(first)
    case "install": cluster.install(first, from: ids[1])
    case "deliver": deliver(first, ids[1], words.count > 3 ? words[3] : nil)
    case "drop": drop(words)
    case "late": holdBack(words)
    case "arrive": deliverHeldBack()
    case "inject": inject(words)
    default: said.append("UNKNOWN COMMAND")
    }
  }

  // MARK: The cluster

  /// `nodes 1 2 3 learners 4 spare 5 window=2000 perappend=1 inflight=4 floor=20 stable=40`
  private func bootstrap(_ words: [String]) {
    var sets: [String: [UInt64]] = [:]
    var numbers: [String: Int] = [:]
    var present = "voters"
    for word in words {
      if let id = UInt64(word) {
        sets[present, default: []].append(id)
      } else if let sign = word.firstIndex(of: "=") {
        numbers[String(word[..<sign])] = Int(word[word.index(after: sign)...])
      } else {
        present = word
      }
    }
    let settings = Settings(
      heartbeatTicks: 2, electionTicks: 10, entriesPerAppendMax: numbers["perappend"] ?? 1024,
      inflightAppendsMax: numbers["inflight"] ?? 64, windowBytesMax: numbers["window"] ?? 64 << 20,
      logRetentionTicks: numbers["floor"] ?? 60_000, stableTicks: numbers["stable"])
    begin(
      TestCluster(
        voters: sets["voters"] ?? [], learners: sets["learners"] ?? [], spares: sets["spare"] ?? [],
        settings: settings, bug: bug))
  }

  /// Advances time. If nodes are listed, only they exchange messages. Drops messages of `kind`.
  private func run(_ ids: [UInt64], losing kind: String? = nil) {
    let among = ids.count > 1 ? Array(ids.dropFirst()) : cluster.nodes.map(\.id.value)
    for _ in 0..<ids[0] {
      for id in among where cluster[id].isUp { cluster.tick(id) }
      cluster.losing = kind.map { kind in { Self.kind($0) == kind } }
      cluster.exchange(among)
      cluster.losing = nil
    }
  }

  private func propose(_ id: UInt64, _ count: Int) {
    var accepted = 0
    for _ in 0..<count where cluster.propose(id, Array(repeating: 1, count: 50)) != nil {
      accepted += 1
    }
    if accepted < count { said.append("\(accepted) of \(count) proposals taken") }
  }

  /// `fill 6 1 2`: node 1 proposes six entries one by one, and nodes 1 and 2 apply them.
  private func fill(_ ids: [UInt64]) {
    let among = Array(ids.dropFirst())
    for _ in 0..<ids[0] {
      propose(among[0], 1)
      run([2] + among)
      for id in among { cluster.applyAll(id) }
    }
    cluster.pool.removeAll { !among.contains($0.to.value) }
  }

  private func stepDown(_ id: UInt64) {
    cluster[id].core?.stepDown(&cluster[id].output)
    cluster.settle(cluster[id])
  }

  private func transfer(_ id: UInt64, to target: UInt64?) {
    guard let target else { return cluster.transfer(id) }
    let begun =
      cluster[id].core?.transferLeadership(to: NodeID(target), &cluster[id].output) ?? false
    cluster.settle(cluster[id])
    if !begun { said.append("no transfer to \(target)") }
  }

  /// `priority 2 150`: every node learns that node 2 has priority 150.
  private func priority(_ ids: [UInt64]) {
    for node in cluster.nodes { node.core?.learnPriority(of: NodeID(ids[0]), UInt8(ids[1])) }
  }

  /// `member 1 add 4`, `add 4 promote`, `promote 4`, `remove 3`, `replace 3 4`. A trailing
  /// `incarnation=20` gives the new node another node's incarnation.
  private func change(_ id: UInt64, _ words: [String]) {
    let ids = words.compactMap(UInt64.init)
    var newcomer = Member(id: NodeID(ids.last ?? 0), incarnation: (ids.last ?? 0) * 10)
    if let last = words.last, last.hasPrefix("incarnation=") {
      newcomer.incarnation = UInt64(last.dropFirst(12)) ?? 0
    }
    let change: MembershipChange
    switch words[0] {
    case "add": change = .addLearner(newcomer, promote: words.contains("promote"))
    case "promote": change = .promote(NodeID(ids[0]))
    case "remove": change = .remove(NodeID(ids[0]))
    default: change = .replace(NodeID(ids[0]), with: newcomer)
    }
    if let reason = cluster.change(id, change) {
      said.append("refused: \(MembershipError(reason))")
    }
  }

  private func members(_ id: UInt64) {
    for status in cluster[id].core?.members ?? [] {
      var line = "member \(status.member.id): \(status.standing)"
      if let match = status.match { line += " match \(match)" }
      if let replication = status.replication { line += " \(replication)" }
      if status.isSuspect { line += " suspect" }
      said.append(line)
    }
  }

  // MARK: Disks and the network

  private func persist(_ id: UInt64, _ count: Int?) {
    guard let count else { return cluster.persist(id) }
    let node = cluster[id]
    for _ in 0..<count {
      guard let write = node.disk.finishNext() else { return }
      cluster.checker.observeDurable(write, of: node)
      cluster.pool += write.afterDurable
      node.core?.logPersisted(write.sequence, &node.output)
      cluster.settle(node)
    }
  }

  private func deliver(_ from: UInt64, _ to: UInt64, _ kind: String?) {
    guard let kind else { return cluster.deliver(from, to: to) }
    let matching = { (m: Message) in
      m.from.value == from && m.to.value == to && Self.kind(m) == kind
    }
    let due = cluster.pool.filter(matching)
    cluster.pool.removeAll(where: matching)
    for message in due { cluster.inject(message) }
  }

  /// `drop`, `drop append`, `drop 1 2` (from 1 to 2), `drop to 3`, `drop from 3`
  private func drop(_ words: [String]) { cluster.pool.removeAll { Self.matches($0, words) } }

  /// Holds back messages, in pool order, until `deliverHeldBack` delivers them.
  private func holdBack(_ words: [String]) {
    late += cluster.pool.filter { Self.matches($0, words) }
    cluster.pool.removeAll { Self.matches($0, words) }
  }

  private func deliverHeldBack() {
    let due = late
    late.removeAll()
    for message in due where cluster[message.to.value].isUp { cluster.inject(message) }
  }

  private static func matches(_ message: Message, _ words: [String]) -> Bool {
    let ids = words.compactMap(UInt64.init)
    if words.count == 1 { return true }
    if words[1] == "to" { return message.to.value == ids[0] }
    if words[1] == "from" { return message.from.value == ids[0] }
    if ids.count == 2 { return message.from.value == ids[0] && message.to.value == ids[1] }
    return words.dropFirst().contains(kind(message))
  }

  /// `inject vote 3 2 term 5 last 1.9 [transfer]`, `inject append 1 2 term 2 after 1.1 entries 2 2
  /// commit 1`, `inject prevote 3 2 term 5 last 1.9`, `inject timeoutNow 1 2 term 1`
  private func inject(_ words: [String]) {
    func value(after word: String) -> String? {
      words.firstIndex(of: word).map { words[$0 + 1] }
    }
    func entryID(_ word: String?) -> EntryID {
      let parts = (word ?? "0.0").split(separator: ".").compactMap { UInt64($0) }
      return EntryID(term: Term(parts[0]), index: LogIndex(parts[1]))
    }
    let body: Message.Body
    switch words[1] {
    case "vote":
      body = .voteRequest(last: entryID(value(after: "last")), transfer: words.contains("transfer"))
    case "prevote": body = .preVoteRequest(last: entryID(value(after: "last")))
    case "append":
      let previous = entryID(value(after: "after"))
      let start = words.firstIndex(of: "entries") ?? words.count
      let terms = words.suffix(from: min(start + 1, words.count)).prefix { UInt64($0) != nil }
      let entries = terms.enumerated().map { i, term in
        Entry(
          id: EntryID(term: Term(UInt64(term) ?? 0), index: previous.index + (i + 1)),
          kind: .command, payload: [9])
      }
      let commit = LogIndex(UInt64(value(after: "commit") ?? "0") ?? 0)
      body = .append(
        Message.Append(previous: previous, entries: entries, commit: commit, compactable: .zero))
    case "heartbeat":
      body = .heartbeat(
        Message.Heartbeat(commit: entryID(value(after: "commit")), compactable: .zero, round: 0))
    default: body = .timeoutNow
    }
    cluster.inject(
      Message(
        from: NodeID(UInt64(words[2]) ?? 0), to: NodeID(UInt64(words[3]) ?? 0),
        term: Term(UInt64(value(after: "term") ?? "0") ?? 0), body: body))
  }

  // MARK: Formatting messages

  static func kind(_ message: Message) -> String {
    switch message.body {
    case .preVoteRequest: "prevote"
    case .preVoteResponse: "prevoted"
    case .voteRequest: "vote"
    case .voteResponse: "voted"
    case .append: "append"
    case .appendResponse: "appended"
    case .heartbeat: "heartbeat"
    case .heartbeatResponse: "heartbeaten"
    case .readRequest: "read"
    case .readResponse: "readindex"
    case .timeoutNow: "timeoutNow"
    case .standingRequest: "standing?"
    case .standingResponse: "standing"
    }
  }

  static func describe(_ message: Message) -> String {
    var line = "\(message.from) to \(message.to): term \(message.term) \(kind(message))"
    switch message.body {
    case .preVoteRequest(let last), .voteRequest(let last, _): line += " last \(last)"
    case .preVoteResponse(let granted), .voteResponse(let granted):
      line += granted ? " yes" : " no"
    case .append(let append):
      line += " after \(append.previous) entries "
      line += Scenario.terms(append.entries.map(\.term.value)) + " commit \(append.commit)"
    case .appendResponse(.accepted(let match)): line += " up to \(match)"
    case .appendResponse(.conflict(let previous, let hint)):
      line += " conflict at \(previous), try \(hint)"
    case .heartbeat(let heartbeat): line += " commit \(heartbeat.commit.index)"
    case .heartbeatResponse(let response):
      line += " last \(response.last)" + (response.isSuspect ? " suspect" : "")
    case .standingResponse(let standing): line += " last \(standing.last)"
    case .readResponse(_, let index): line += index.map { " \($0)" } ?? " no"
    case .readRequest, .timeoutNow, .standingRequest: break
    }
    return line
  }
}
