// Network+Ethereum: how addresses compare on a network with the `eip55` address format.
//
// Not here: the checksum (the API layer).

extension Network {
  /// Whether the network accepts Ethereum addresses.
  package var isEthereum: Bool {
    addressFormat.split(separator: ",").contains { $0 == "eip55" || $0 == "eip-55" }
  }

  /// Returns whether Ethereum addresses that differ only in case are the same address.
  package func ignoresCase(at behaviour: UInt32) -> Bool {
    behaviour >= Behaviour.ethereum && isEthereum
  }

  /// Returns whether this is the zero address, which has no key, and the network rejects it.
  package func rejectsAsZero(_ address: String, at behaviour: UInt32) -> Bool {
    ignoresCase(at: behaviour) && address == "0x" + String(repeating: "0", count: 40)
  }

  /// Returns an Ethereum address in lower case, and any other text unchanged. A network can also accept formats in
  /// which the case is significant.
  package static func caseless(_ address: String) -> String {
    address.utf8.count == 42 && address.hasPrefix("0x") ? address.lowercased() : address
  }
}
