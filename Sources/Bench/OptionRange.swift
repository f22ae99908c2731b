// OptionRange: checks the value of a numeric option.

import ArgumentParser

/// The most commands, orders or accounts of one run. Products with batch sizes and intervals then cannot overflow.
let countMax = 100_000_000_000

func require<Value>(_ flag: String, _ value: Value, in range: ClosedRange<Value>) throws {
  guard range.contains(value) else {
    throw ValidationError(
      "--\(flag) must be \(range.lowerBound) to \(range.upperBound), not \(value)")
  }
}
