// ParserTarget: the libFuzzer entry points for ParserFuzz in GatewayTests.
//
// Built by scripts/fuzz.sh; not part of the package.

import Glibc

/// Writes the seeds into the folder that CASTLE_SEEDS names, before libFuzzer reads it.
@_cdecl("LLVMFuzzerInitialize")
public func prepare(_: UnsafePointer<CInt>?, _: UnsafePointer<UnsafePointer<CChar>?>?) -> CInt {
  guard let folder = getenv("CASTLE_SEEDS").map({ String(cString: $0) }) else { return 0 }
  for (number, seed) in ParserFuzz.seeds.enumerated() {
    guard let file = fopen("\(folder)/seed-\(number)", "w") else {
      fatalError("cannot write a seed to \(folder)")
    }
    fwrite(seed, 1, seed.count, file)
    fclose(file)
  }
  return 0
}

@_cdecl("LLVMFuzzerTestOneInput")
public func fuzz(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
  guard let start, count > 0 else { return 0 }
  do {
    try ParserFuzz.run(Array(UnsafeBufferPointer(start: start, count: count)))
  } catch {
    fatalError("\(error)")
  }
  return 0
}
