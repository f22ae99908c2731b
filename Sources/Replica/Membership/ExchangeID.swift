// ExchangeID: the id under which an exchange's backups, connectors and proofs are kept apart from others.
//
// Not here: generating a lineage (Storage) or a random id (StateMachine).

import Wire

/// Formats exchange ids.
public enum ExchangeID {
  /// Returns 16 hexadecimal digits: the lineage of a restored or recovered cluster, otherwise the random id, and for a
  /// cluster that has neither, the start of the genesis hash.
  public static func text(lineage: UInt64, randomID: UInt64, genesisHash: [UInt8]) -> String {
    let number = lineage == 0 ? randomID : lineage
    return number == 0 ? Hex.encode(genesisHash.prefix(8)) : Hex.encode(number)
  }
}
