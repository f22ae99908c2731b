// PeerDirectory: the addresses of known peers, and which of them this node dials.
//
// Invariants:
//   * A node that is not in its own configuration dials every known peer. Either its log has not
//     reached the entry that added it and the leader needs its acknowledgements, or it was removed
//     and needs to find that out.
//   * A member dials the other members, and any node that joined after its latest configuration,
//     since that node may be the leader.
//   * A node's report of its own address is authoritative. Its reports about other nodes are used
//     only if no address is known.
// Not here: connections (Node), and accepting peers (Coordinator+Handshake).

import Raft

/// The nodes that this node must reach, according to its log.
public struct Contacts: Hashable, Sendable {
  /// The members of the effective configuration, which may include this node. Until that
  /// configuration is committed the previous members are included too, because a departing node may
  /// still be the leader.
  public var members: [Member]
  /// The highest id in the configuration. Nodes with higher ids joined later.
  public var highestID: NodeID
  /// Whether the effective configuration lists this node and its incarnation.
  public var nameThisNode: Bool
}

/// The peers that this node knows about, and their addresses.
public struct PeerDirectory<Address: Hashable & Sendable>: Hashable, Sendable {
  /// A peer and its address.
  public struct Entry: Hashable, Sendable {
    public var id: NodeID
    public var address: Address

    public init(id: NodeID, address: Address) {
      self.id = id
      self.address = address
    }
  }

  /// The number of entries above which addresses reported by third parties are ignored. It is far
  /// larger than any real cluster.
  static var entriesMax: Int { 256 }

  private let own: NodeID
  /// The known peers, sorted by id.
  public private(set) var entries: [Entry] = []
  private var contacts: Contacts?

  /// Creates the directory of node `own`, starting with the peers that the operator configured.
  public init(own: NodeID, configured: [Entry]) {
    self.own = own
    for entry in configured { note(entry) }
  }

  /// The peers to connect to, sorted by id.
  public var dialled: [Entry] { entries.filter { isWanted($0.id) } }

  /// Returns whether this node connects to `node`.
  public func isDialled(_ node: NodeID) -> Bool { isWanted(node) && find(node) != nil }

  private func isWanted(_ node: NodeID) -> Bool {
    // Read replicas never need to talk to each other, and there may be many of them.
    if own.isReader, node.isReader { return false }
    guard let contacts, contacts.nameThisNode else { return true }
    return node > contacts.highestID && !node.isReader
      || contacts.members.contains { $0.id == node }
  }

  /// Updates the directory after a configuration change. `address` returns a member's address, if
  /// the configuration has one.
  public mutating func follow(_ contacts: Contacts, address: (Member) -> Address?) {
    self.contacts = contacts
    for member in contacts.members where find(member.id) == nil {
      if let address = address(member) { note(Entry(id: member.id, address: address)) }
    }
  }

  /// Records an authenticated peer's own address and the peers that it dials.
  public mutating func hear(from speaker: Entry, of others: [Entry]) {
    note(speaker)
    hear(of: others)
  }

  /// Records the peers that an authenticated node dials.
  public mutating func hear(of others: [Entry]) {
    for entry in others where find(entry.id) == nil && entries.count < Self.entriesMax {
      note(entry)
    }
  }

  private func find(_ node: NodeID) -> Int? { entries.firstIndex { $0.id == node } }

  private mutating func note(_ entry: Entry) {
    guard entry.id != own else { return }
    if let position = find(entry.id) {
      entries[position] = entry
    } else {
      entries.insert(entry, at: entries.firstIndex { $0.id > entry.id } ?? entries.count)
    }
  }
}
