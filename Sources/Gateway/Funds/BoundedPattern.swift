// BoundedPattern: matches an operator's regular expression against a customer's text, using PCRE2.
//
// Swift's `Regex` has no limit on backtracking, and traps on some patterns.
// Invariant: a match takes at most `stepsMax` steps and `memoryKiBMax` of memory.
// Not here: the syntax (PatternTranslator).

import CPCRE2
import Schema

/// A compiled regular expression for short, printable ASCII texts.
final class BoundedPattern {
  /// The longest text that can match, in bytes.
  static let textMax = CommandCodec.Limit.address
  /// Enough to try every pair of positions in the longest text several times.
  private static let stepsMax: UInt32 = 100_000
  private static let memoryKiBMax: UInt32 = 2048

  private let code: OpaquePointer

  /// Returns `nil` if the pattern is invalid, or if its compiled form exceeds PCRE2's size limit.
  init?(_ pattern: String) {
    var (error, offset) = (Int32(0), 0)
    // The step limit does not cover the analysis for the start optimisation.
    let options = PCRE2_ANCHORED | PCRE2_ENDANCHORED | PCRE2_NO_START_OPTIMIZE
    guard let text = PatternTranslator.translate(pattern),
      let code = pcre2_compile_8(text, text.utf8.count, options, &error, &offset, nil)
    else { return nil }
    self.code = code
  }

  deinit { pcre2_code_free_8(code) }

  /// Returns whether the whole text matches. A text that exceeds a limit does not.
  func matches(_ text: String) -> Bool {
    let (result, limits) = (pcre2_match_data_create_8(1, nil), pcre2_match_context_create_8(nil))
    defer {
      pcre2_match_data_free_8(result)
      pcre2_match_context_free_8(limits)
    }
    guard let result, let limits, text.utf8.count <= Self.textMax else { return false }
    pcre2_set_match_limit_8(limits, Self.stepsMax)
    pcre2_set_heap_limit_8(limits, Self.memoryKiBMax)
    return pcre2_match_8(code, text, text.utf8.count, 0, 0, result, limits) >= 0
  }
}
