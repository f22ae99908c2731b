// SpellingSuggestion: suggests the closest known word for a misspelled command or setting.
//
// Not here: the lists of known words (settings, subcommands).

/// Spelling suggestions based on edit distance.
public enum SpellingSuggestion {
  /// Returns the word in `known` that is closest to `word`, or `nil` if none is close enough or
  /// there is a tie.
  ///
  /// An edit inserts, deletes or replaces a letter, or swaps two adjacent letters. One edit is
  /// allowed per three letters, with a minimum of one. Words over 64 bytes never match.
  public static func to(_ word: String, among known: [String]) -> String? {
    let letters = Array(word.lowercased().utf8)
    guard (1...64).contains(letters.count) else { return nil }
    let found = known.map { (word: $0, edits: editDistance(letters, Array($0.lowercased().utf8))) }
      .filter { $0.edits <= max(1, min(letters.count, $0.word.utf8.count) / 3) }
    guard let fewest = found.map(\.edits).min() else { return nil }
    let best = found.filter { $0.edits == fewest }
    return best.count == 1 ? best[0].word : nil
  }

  /// Returns the edit distance between two words.
  private static func editDistance(_ one: [UInt8], _ other: [UInt8]) -> Int {
    var before: [Int] = []
    var above = Array(0...other.count)
    for i in one.indices {
      var row = [i + 1]
      for j in other.indices {
        let isSame = one[i] == other[j]
        var least = min(above[j] + (isSame ? 0 : 1), above[j + 1] + 1, row[j] + 1)
        if i > 0, j > 0, one[i] == other[j - 1], one[i - 1] == other[j] {
          least = min(least, before[j - 1] + 1)
        }
        row.append(least)
      }
      (before, above) = (above, row)
    }
    return above[other.count]
  }
}
