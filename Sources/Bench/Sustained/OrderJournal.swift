// OrderJournal: records acknowledged orders and cancels, so that another process can check them.
//
//   DIRECTORY/traders   the symbols on one line, then NAME API-KEY SECRET for each account
//   DIRECTORY/orders    ACCOUNT SYMBOL ORDER-ID NUMBER TICKS STEPS CANCELLED for each acknowledged
//                       order (CANCELLED is 0) and each acknowledged cancel (1)
//
// Not here: the check (CheckOrdersCommand).

import Glibc

final class OrderJournal {
  private let path: String
  private let descriptor: Int32
  private var lines: [UInt8] = []

  /// Creates the directory and its files, replacing those of an earlier run.
  init(directory: String, traders: Traders) throws(BenchError) {
    _ = mkdir(directory, 0o700)
    let accounts = traders.accounts.map { "\($0.name) \($0.apiKey) \($0.secret)\n" }
    try writeText(
      directory + "/traders", traders.symbols.joined(separator: " ") + "\n" + accounts.joined())
    path = directory + "/orders"
    descriptor = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0o600)
    guard descriptor >= 0 else {
      throw BenchError("cannot write \(path): \(String(cString: strerror(errno)))")
    }
  }

  deinit { if descriptor >= 0 { close(descriptor) } }

  func record(_ order: FlowOrder) {
    func field(_ value: some BinaryInteger) {
      lines.append(number: Int(value))
      lines.append(text: " ")
    }
    field(order.account)
    field(order.symbol)
    field(order.id)
    field(order.number)
    field(order.ticks)
    field(order.steps)
    lines.append(text: order.isCancelled ? "1\n" : "0\n")
  }

  func flush() throws(BenchError) {
    defer { lines.removeAll(keepingCapacity: true) }
    guard write(descriptor, lines, lines.count) == lines.count else {
      throw BenchError("cannot write \(path): \(String(cString: strerror(errno)))")
    }
  }

  // MARK: Reading

  static func readTraders(in directory: String) throws(BenchError) -> Traders {
    let path = directory + "/traders"
    let lines = (readText(path) ?? "").split(separator: "\n").map {
      $0.split(separator: " ").map(String.init)
    }
    guard lines.count > 1, lines.dropFirst().allSatisfy({ $0.count == 3 }) else {
      throw BenchError("cannot read \(path); pass the --journal of an 'exbench sustain' run")
    }
    return Traders(
      symbols: lines[0],
      accounts: lines.dropFirst().map { Traders.Account(name: $0[0], apiKey: $0[1], secret: $0[2]) }
    )
  }

  /// Returns the records of each account and symbol, at `account * symbols + symbol`.
  static func readOrders(in directory: String, of traders: Traders) throws(BenchError)
    -> [[FlowOrder]]
  {
    let path = directory + "/orders"
    guard let file = fopen(path, "r") else {
      throw BenchError("cannot read \(path): \(String(cString: strerror(errno)))")
    }
    defer { fclose(file) }
    var orders = [[FlowOrder]](repeating: [], count: traders.accounts.count * traders.symbols.count)
    var line = [CChar](repeating: 0, count: 256)
    var count = 0
    while fgets(&line, Int32(line.count), file) != nil {
      count += 1
      guard let order = line.withUnsafeBytes(parse),
        traders.accounts.indices.contains(Int(order.account)),
        traders.symbols.indices.contains(Int(order.symbol))
      else { throw BenchError("\(path), line \(count): not a journal record") }
      orders[Int(order.account) * traders.symbols.count + Int(order.symbol)].append(order)
    }
    return orders
  }

  private static func parse(_ line: UnsafeRawBufferPointer) -> FlowOrder? {
    var scanner = ByteScanner(line)
    func next<Number: BinaryInteger>() -> Number? {
      guard scanner.isAt(" ") else { return nil }
      return scanner.number(after: " ").flatMap { Number(exactly: $0) }
    }
    guard let account = scanner.number().flatMap({ Int32(exactly: $0) }),
      let symbol: Int32 = next(), let id: Int = next(), let number: Int = next(),
      let ticks: Int32 = next(), let steps: Int16 = next(), let cancelled: Int = next()
    else { return nil }
    return FlowOrder(
      id: id, number: number, account: account, symbol: symbol, ticks: ticks, steps: steps,
      isCancelled: cancelled == 1)
  }
}
