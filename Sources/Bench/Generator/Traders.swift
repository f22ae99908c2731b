// Traders: the accounts and symbols of a load.
//
// Not here: saving them for a later check (OrderJournal).

import NIOCore
import Support

struct Traders {
  struct Account {
    var name: String
    var apiKey: String
    var secret: String
    /// Present in a run over FIX.
    var fixKey: FIXKey?

    var signer: Signer { Signer(apiKey: apiKey, secret: secret) }
  }

  var symbols: [String] = []
  var accounts: [Account] = []

  /// Creates symbols, each with its own base asset, and accounts with enough funds for hundreds of
  /// millions of orders.
  static func create(on cluster: Cluster, accounts: Int, symbols: Int) throws(BenchError) -> Traders
  {
    let tag = String(wallMilliseconds() % 100_000_000, radix: 36).uppercased()
    let assets = (0..<symbols).map { "S\(tag)N\($0)" }
    let quote = "Q\(tag)"
    var traders = Traders(symbols: assets.map { $0 + "Q" })
    for asset in [quote] + assets {
      try cluster.admin("POST", "/admin/v1/assets", #"{"name":"\#(asset)","scale":8}"#)
    }
    try cluster.waitUntilCaughtUp(seconds: 30)
    for (symbol, asset) in zip(traders.symbols, assets) {
      try cluster.addSymbol(symbol, base: asset, quote: quote, tick: "0.01", step: "0.00001")
    }
    for number in 0..<accounts {
      let name = "sustained-\(tag.lowercased())-\(number)"
      let keys = try cluster.openAccount(name)
      traders.accounts.append(Account(name: name, apiKey: keys.apiKey, secret: keys.secret))
    }
    try cluster.waitUntilCaughtUp(seconds: 30)
    try traders.fund(on: cluster, assets: [quote] + assets)
    try cluster.waitUntilCaughtUp(seconds: 30)
    return traders
  }

  /// Gives each account a key for FIX.
  mutating func addFIXKeys(on cluster: Cluster) throws(BenchError) {
    for index in accounts.indices {
      accounts[index].fixKey = try FIXKey.create(for: accounts[index].name, on: cluster)
    }
    try cluster.waitUntilCaughtUp(seconds: 30)
  }

  /// Deposits concurrently, because there can be thousands of deposits.
  private func fund(on cluster: Cluster, assets: [String]) throws(BenchError) {
    let client = Client(cluster.admins[0], on: cluster.group.any(), width: 16)
    defer { client.disconnect() }
    let amount = 20_000_000_000 / accounts.count
    for asset in assets {
      let requests = accounts.map { account in
        let body = """
          {"account":"\(account.name)","asset":"\(asset)","amount":"\(amount)",\
          "id":"\(account.name)-\(asset)"}
          """
        return adminRequest("POST", "/admin/v1/deposits", token: cluster.token, body: body)
      }
      for result in client.exchange(requests, timeout: .seconds(120)) {
        switch result {
        case .failure(let failure): throw BenchError("cannot deposit \(asset): \(failure)")
        case .success(let response) where response.status >= 300:
          throw BenchError(
            "cannot deposit \(asset): \(String(decoding: response.body, as: UTF8.self))")
        case .success: break
        }
      }
    }
  }
}
