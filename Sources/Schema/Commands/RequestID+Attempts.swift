// RequestID+Attempts: the ids of a mass cancel whose signed bytes can arrive more than once.
//
// Each arrival is an attempt with its own id, so it executes in its place among the account's orders, and only once
// even if a node proposes it again. The attempts also share an id, which stores the reply of the first one that
// cancelled orders. An attempt that finds no open orders gets that reply.
// Not here: storing the reply (Replica's StateMachine), choosing the operations (BinanceAPI's Deduplication).

extension RequestID {
  /// The third word of an attempt's id. The first two come from the signed bytes.
  private static var attemptMark: UInt64 { 0x6361_6E63_656C_2F31 }

  /// Returns the id of one attempt of this request. `nonce` must be random.
  package func attempt(_ nonce: UInt64) -> RequestID {
    RequestID(words.0, words.1, Self.attemptMark, nonce | 1)
  }

  /// The id that an attempt shares with the other attempts of its request, or `nil` if this is not an attempt.
  package var sharedID: RequestID? {
    guard words.2 == Self.attemptMark, words.3 != 0 else { return nil }
    return RequestID(words.0, words.1, words.2, 0)
  }
}
