// Heaps: priority queues that share one pool of nodes, and can be merged (leftist heaps).
//
// Invariants: no operation but `values` takes more than O(log n). Keys must be distinct within a heap, so that the
// order of removal does not depend on its shape, which differs after a restart.
// Not here: the meaning of keys and values (SymbolTriggers, TrailingStops).

import Wire

/// A pool of min-heaps.
struct Heaps: ~Copyable {
  /// One heap. Its anchor is the parent of its root, so that a node can be removed without naming the heap.
  struct Heap { fileprivate let anchor: Int32 }

  typealias Key = (Int64, Int64)

  // Not private, because Swift 6.3 then crashes in a debug build.
  struct Node {
    var key: Key
    var value: Int32
    var parent: Int32 = -1
    var left: Int32 = -1
    var right: Int32 = -1
    /// The length of the rightmost path, which is the shortest.
    var rank: Int32 = 1
  }

  private var nodes = Slab<Node>(capacity: 16)

  mutating func make() -> Heap { Heap(anchor: nodes.allocate(Node(key: (0, 0), value: -1))) }

  /// Sets the number that `remove` reports for a heap.
  mutating func setOwner(of heap: Heap, to owner: Int32) { nodes[heap.anchor].value = owner }

  /// Frees an empty heap.
  mutating func discard(_ heap: Heap) {
    precondition(first(heap) == nil, "the heap is not empty")
    nodes.release(heap.anchor)
  }

  /// Returns the element with the lowest key.
  func first(_ heap: Heap) -> (key: Key, value: Int32)? {
    let root = nodes[heap.anchor].left
    return root < 0 ? nil : (nodes[root].key, nodes[root].value)
  }

  /// Returns the value with the second lowest key.
  func second(_ heap: Heap) -> Int32? {
    let root = nodes[heap.anchor].left
    guard root >= 0, nodes[root].left >= 0 else { return nil }
    let (left, right) = (nodes[root].left, nodes[root].right)
    return nodes[right >= 0 && nodes[right].key < nodes[left].key ? right : left].value
  }

  /// Returns all values, in an order that must not affect the state.
  func values(_ heap: Heap) -> [Int32] {
    var (values, open) = ([Int32](), [nodes[heap.anchor].left])
    while let node = open.popLast() {
      guard node >= 0 else { continue }
      values.append(nodes[node].value)
      open.append(nodes[node].left)
      open.append(nodes[node].right)
    }
    return values
  }

  /// Adds an element, and returns its node for `remove`.
  mutating func insert(_ value: Int32, key: Key, into heap: Heap) -> Int32 {
    let node = nodes.allocate(Node(key: key, value: value))
    nodes[heap.anchor].left = merge(nodes[heap.anchor].left, node, below: heap.anchor)
    return node
  }

  /// Moves all elements to another heap. They keep their nodes.
  mutating func move(_ source: Heap, into heap: Heap) {
    let root = exchange(&nodes[source.anchor].left, with: -1)
    nodes[heap.anchor].left = merge(nodes[heap.anchor].left, root, below: heap.anchor)
  }

  /// Removes an element. Returns the owner of its heap if it was the first, and otherwise -1.
  @discardableResult
  mutating func remove(_ node: Int32) -> Int32 {
    var parent = nodes[node].parent
    let child = merge(nodes[node].left, nodes[node].right, below: parent)
    if nodes[parent].left == node {
      nodes[parent].left = child
    } else {
      nodes[parent].right = child
    }
    nodes.release(node)
    if nodes[parent].parent < 0 { return nodes[parent].value }
    while nodes[parent].parent >= 0, rebalance(parent) { parent = nodes[parent].parent }
    return -1
  }

  private mutating func merge(_ a: Int32, _ b: Int32, below parent: Int32) -> Int32 {
    let (root, other) = b < 0 || (a >= 0 && nodes[a].key < nodes[b].key) ? (a, b) : (b, a)
    if root >= 0 { nodes[root].parent = parent }
    if other >= 0 {
      nodes[root].right = merge(nodes[root].right, other, below: root)
      _ = rebalance(root)
    }
    return root
  }

  /// Puts the child with the lower rank on the right. Returns whether the node's rank has changed.
  private mutating func rebalance(_ node: Int32) -> Bool {
    let old = nodes[node]
    if rank(old.left) < rank(old.right) {
      nodes[node].left = old.right
      nodes[node].right = old.left
    }
    nodes[node].rank = rank(nodes[node].right) + 1
    return nodes[node].rank != old.rank
  }

  private func rank(_ node: Int32) -> Int32 { node < 0 ? 0 : nodes[node].rank }
}
