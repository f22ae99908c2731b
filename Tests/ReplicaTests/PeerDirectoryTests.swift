// PeerDirectoryTests: the peers that a node dials while it lags, while it is a member and after removal.

import Raft
import Testing

@testable import Replica

@Suite struct PeerDirectoryTests {
  typealias Book = PeerDirectory<String>

  static func entries(_ ids: [UInt64]) -> [Book.Entry] {
    ids.map { Book.Entry(id: NodeID($0), address: "n\($0)") }
  }

  /// Builds contacts in which members from id 4 on carry addresses, as they would in the log.
  static func contacts(_ ids: [UInt64], highest: UInt64? = nil, names: Bool) -> Contacts {
    Contacts(
      members: ids.map {
        Member(id: NodeID($0), incarnation: $0, address: $0 > 3 ? "n\($0)" : "")
      }, highestID: NodeID(highest ?? ids.max() ?? 0), nameThisNode: names)
  }

  static func follow(_ book: inout Book, _ contacts: Contacts) {
    book.follow(contacts) { $0.address.isEmpty ? nil : $0.address }
  }

  static func dialled(_ book: Book) -> [UInt64] { book.dialled.map(\.id.value) }

  @Test func `the initial configuration does not disconnect a new node from any peer`() {
    var book = Book(own: NodeID(6), configured: Self.entries([3, 4, 5, 6]))
    Self.follow(&book, Self.contacts([3, 4, 5, 6], names: true))
    #expect(Self.dialled(book) == [3, 4, 5])
    // The node's log starts with the initial members, which have since left.
    Self.follow(&book, Self.contacts([1, 2, 3], names: false))
    #expect(Self.dialled(book) == [3, 4, 5])
    Self.follow(&book, Self.contacts([4, 5, 6], names: true))
    #expect(Self.dialled(book) == [4, 5])
  }

  @Test func `a peer accepted before the first configuration still gets responses after it`() {
    var book = Book(own: NodeID(6), configured: Self.entries([1, 2, 3]))
    book.hear(from: Self.entries([5])[0], of: Self.entries([4, 6]))
    Self.follow(&book, Self.contacts([1, 2, 3], names: false))
    #expect(book.isDialled(NodeID(5)))
    #expect(Self.dialled(book) == [1, 2, 3, 4, 5])
  }

  @Test func `a member dials the members and the nodes that joined after its configuration`() {
    var book = Book(own: NodeID(3), configured: Self.entries([1, 2, 3]))
    Self.follow(&book, Self.contacts([1, 2, 3], names: true))
    book.hear(from: Self.entries([5])[0], of: Self.entries([4]))
    #expect(Self.dialled(book) == [1, 2, 4, 5])
    Self.follow(&book, Self.contacts([3, 5], names: true))
    #expect(Self.dialled(book) == [5], "4 left before the newest configuration")
  }

  @Test func `a removed node keeps dialling, so that it learns of its removal`() {
    var book = Book(own: NodeID(3), configured: Self.entries([1, 2, 3]))
    Self.follow(&book, Self.contacts([1, 2, 3], names: true))
    Self.follow(&book, Self.contacts([1, 2], highest: 3, names: false))
    #expect(Self.dialled(book) == [1, 2])
  }

  @Test func `addresses from peers are used only for unknown nodes`() {
    var book = Book(own: NodeID(1), configured: Self.entries([2]))
    let wrong = [
      Book.Entry(id: NodeID(2), address: "x"), Book.Entry(id: NodeID(1), address: "x"),
      Book.Entry(id: NodeID(3), address: "y"),
    ]
    book.hear(of: wrong)
    #expect(book.entries.map(\.address) == ["n2", "y"])
    book.hear(from: Book.Entry(id: NodeID(2), address: "moved"), of: [])
    #expect(book.entries.map(\.address) == ["moved", "y"])
  }

  @Test func `the number of addresses learned from peers is bounded`() {
    var book = Book(own: NodeID(1), configured: [])
    for start in stride(from: UInt64(2), to: 2_000, by: 50) {
      book.hear(of: Self.entries(Array(start..<start + 50)))
    }
    #expect(book.entries.count == Book.entriesMax)
  }
}
