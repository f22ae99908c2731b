// SerialID: the two parts of an account, user or API key id.
//
// The low bits are the ordinal, which counts without gaps and so locates the item in a table. The high bits are the
// epoch of the last restore before the item was created, or 0. A restored cluster issues the lost ordinals again, but
// with a new epoch.
// Invariant: ids increase with their ordinals, and are below 2^53.
// Not here: choosing the epoch (Restore).

/// Splits and joins the ids of accounts, users and API keys.
package enum SerialID {
  /// The width of an ordinal. It covers the limits of all three tables.
  package static var ordinalBits: UInt64 { 23 }
  /// All ids are below this one, so that JavaScript reads them exactly.
  package static var end: UInt64 { 1 << 53 }

  @inline(__always)
  package static func ordinal(of id: UInt64) -> UInt64 { id & (1 << ordinalBits - 1) }

  package static func id(epoch: UInt32, ordinal: UInt64) -> UInt64 {
    UInt64(epoch) << ordinalBits | ordinal
  }

  /// Returns whether `id` can be the id of the item after `previous`, in the same epoch or a later one.
  package static func isNext(_ id: UInt64, after previous: UInt64) -> Bool {
    id > previous && id < end && ordinal(of: id) == ordinal(of: previous) + 1
  }
}
