// Effort: how many random cases a property test runs. A release build (`make test`) runs all of them. A debug build
// (`make unit`) is about ten times slower, so it runs a sample.
//
// Not here: generating the cases (SeededRandom).

#if DEBUG
  private let isSampling = true
#else
  private let isSampling = false
#endif

/// Returns all seeds, or the first in a debug build.
public func seeds<Seed>(_ all: ClosedRange<Seed>) -> ClosedRange<Seed> {
  isSampling ? all.lowerBound...all.lowerBound : all
}

/// Returns all cases, or the first in a debug build.
public func seeds<Case>(_ all: [Case]) -> [Case] { isSampling ? Array(all.prefix(1)) : all }

/// Returns the number of rounds, or a tenth of it in a debug build.
public func rounds(_ all: Int) -> Int { isSampling ? all / 10 : all }
