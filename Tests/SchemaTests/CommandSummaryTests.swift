// CommandSummaryTests: the summary of every command names its type, and omits secrets and personal data.

import Schema
import Testing
import Wire

@Suite struct CommandSummaryTests {
  private func lines(_ command: Command, isDetailed: Bool = false) -> [String] {
    let assets = [Values.symbolInfo.base, Values.symbolInfo.quote].map {
      AssetInfo(id: $0, name: "BTC", scale: 2)
    }
    let summary = CommandSummary(
      command, assets: assets, symbols: [Values.symbolInfo], isDetailed: isDetailed)
    return ([summary] + summary.items).map {
      ([$0.type] + $0.fields.map { "\($0.name)=\($0.value)" }).joined(separator: " ")
    }
  }

  private func lines(of name: String) throws -> [String] {
    let sample = try #require(Sample.commands.first { $0.name == "command." + name })
    return lines(try Sample.decodeCommand(sample.bytes))
  }

  @Test func `a summary names the innermost command and its subject`() throws {
    let market = "account=1001 symbol=\(Values.symbolInfo.name)"
    #expect(
      try lines(of: "batchOrders.cancels") == [
        "batchOrders \(market)", "cancelOrder \(market) order=7",
        "placeOrder \(market) side=sell orderType=limit timeInForce=ioc quantity=0.03 price=0.04",
      ])
    #expect(try lines(of: "proven.step") == ["useSession"])
    #expect(try lines(of: "proven.recovery") == ["createKey account=1001 permissions=trade"])
    #expect(try lines(of: "funding.reportPayment") == ["reportPayment"])
    let revoke = Command.revokeKey(RevokeKey(apiKey: "0123456789"))
    #expect(lines(revoke, isDetailed: true) == ["revokeKey key=01234567..."])
  }

  /// Puts a marker into each byte of each command. Only a text field can carry it into the summary.
  @Test func `the only texts in a summary name markets and networks`() {
    var shown: Set<Substring> = []
    for sample in Sample.commands where sample.isValid {
      for position in sample.bytes.indices.prefix(512) {
        let bytes = Values.with(sample.bytes) { $0[position] = UInt8(ascii: "Z") }
        guard let command = try? Sample.decodeCommand(bytes) else { continue }
        let words = lines(command).flatMap { $0.split(separator: " ") }
        shown.formUnion(words.filter { $0.contains("Z") }.map { $0.prefix { $0 != "=" } })
      }
    }
    #expect(shown == ["asset", "base", "quote", "symbol", "network"])
  }
}
