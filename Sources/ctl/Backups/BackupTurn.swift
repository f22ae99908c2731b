// BackupTurn: which of several runs saves the next snapshot of an exchange.
//
//   PLACE/EXCHANGE/turn-TIME-N   when the turn after the snapshot of that time was taken for the N-th time
//
// Invariant: a turn's file is written once, so one run has it; who dies with it is succeeded after an hour.
// Not here: what is done in a turn (BackupKeeper).

import Gateway
import Glibc

/// The turn to save what follows a snapshot.
final class BackupTurn {
  /// After this nobody waits any more for whoever took it, in seconds.
  private static let secondsMax = 3600

  private let place: any BackupPlace
  private let prefix: String
  private var name: String?

  /// - Parameter after: the newest snapshot; `nil`: there is none.
  init(place: any BackupPlace, exchange: String, after newest: BackupSnapshot?) {
    self.place = place
    prefix = "\(exchange)/turn-\(newest?.time ?? "0")-"
  }

  /// Takes the turn; `false`: another run has it.
  func take() throws(CtlFailure) -> Bool {
    var count = 1
    for file in try place.list(prefix) {
      guard let number = Int(file.name.dropFirst(prefix.count)) else { continue }
      let text = String(decoding: try place.read(file.name) ?? [], as: UTF8.self)
      // One whose time cannot be read has just been ended.
      if let since = Int(text), time(nil) - since < Self.secondsMax { return false }
      count = max(count, number + 1)
    }
    let name = prefix + String(count)
    guard try place.write(name, Array(String(time(nil)).utf8)) else { return false }
    self.name = name
    return true
  }

  /// Leaves it to others, also after a failure.
  func end() {
    if let name { cleanUp("remove \(name)") { try place.remove(name) } }
  }
}
