// String+BoundedMarks: keeps operations on untrusted text linear in its length.
//
// Comparing or hashing a string sorts each run of combining marks, and stepping back through flags counts all earlier
// ones. Both take quadratic time, about a second for 60 KB.
// Invariant: text of at most 512 bytes never changes, so no password, name or note does.

extension String {
  private static let marksMax = 256

  /// Whether `boundingMarks` could change the text. A mark has at least two bytes.
  package var mayHaveLongRun: Bool {
    utf8.count > 2 * Self.marksMax && utf8.contains { $0 >= 0x80 }
  }

  /// Returns the text with an invisible U+034F after every 256 combining marks or flag halves that have no letter
  /// between them. This is the method of the Stream-Safe Text Format (Unicode Standard Annex 15).
  package func boundingMarks() -> String {
    guard mayHaveLongRun else { return self }
    var (result, run) = (UnicodeScalarView(), 0)
    for scalar in unicodeScalars {
      if scalar.isMarkOrFlagHalf {
        if run > 0, run.isMultiple(of: Self.marksMax) { result.append("\u{34F}") }
        run += 1
      } else if scalar.properties.isAlphabetic {
        // Blanks and punctuation do not end a run, because a caller may remove them.
        run = 0
      }
      result.append(scalar)
    }
    return String(result)
  }
}

extension Unicode.Scalar {
  fileprivate var isMarkOrFlagHalf: Bool {
    properties.isGraphemeExtend || properties.canonicalCombiningClass != .notReordered
      || (0x1F1E6...0x1F1FF).contains(value)
  }
}
