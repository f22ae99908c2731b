// CustomerCall+Wallet: an account's balances and CSV statement.
//
// Not here: computing the statement (Market's Statement), moving funds (CustomerCall+Funds).

import Gateway
import Market
import Schema
import Support
import Wire

extension CustomerCall {
  /// The query parameters of a GET request.
  func parameters() throws(UserError) -> Parameters {
    do throws(APIError) {
      var parameters = try Parameters(query: request.query, now: time)
      parameters.ignoresSymbolCase = true
      return parameters
    } catch {
      throw .input(InputError(error))
    }
  }

  /// Returns an integer query parameter, or `nil` if absent.
  static func integer(
    _ name: ParameterName, _ parameters: Parameters
  ) throws(UserError) -> Int64? {
    do throws(APIError) { return try parameters.integer(name) } catch {
      throw .input(.notWhole(name.description))
    }
  }

  /// Returns `{quote, total, balances: [{asset, free, locked, withdrawing, value}]}`. Values are in
  /// `?quote=`, defaulting to the profile's quote asset and then the first market's. A value is
  /// null if there is no price.
  func wallet(_ caller: AuthenticatedUser) throws(UserError) -> Action {
    let parameters = try parameters()
    let name: String?
    do throws(APIError) { name = try parameters.text("quote") } catch {
      throw .input(InputError(error))
    }
    let requested = name.flatMap { initialCatalog.asset(named: PlainText.trimmed($0).uppercased()) }
    if name != nil, requested == nil { throw .unknown(.asset) }
    return read(caller) { [self, requested] model, user in
      let own = try profile(of: user, model).quote
      let quote = requested ?? model.catalog.asset(named: own) ?? model.catalog.firstQuote
      let valuation = quote.map { Valuation(model, in: $0.id) }
      let scale = Int(quote?.scale ?? 8)
      let holdings = try Holdings(of: user.account, model)
      var total: Int128 = 0
      return .json(capacity: 1024) {
        $0.object {
          $0.field("quote", quote?.name ?? "")
          $0.key("balances")
          $0.array { json in
            for (id, held) in holdings.all {
              guard let asset = model.catalog.asset(id) else { continue }
              let value = valuation.flatMap { $0.knows(id) ? $0.value(of: held.total, id) : nil }
              total += value ?? 0
              json.object {
                $0.field("asset", asset.name)
                $0.field("free", decimal: held.free, scale: Int(asset.scale))
                $0.field("locked", decimal: held.locked, scale: Int(asset.scale))
                $0.field("withdrawing", decimal: held.withdrawing, scale: Int(asset.scale))
                $0.key("value")
                if let value { $0.decimal(sum: value, scale: scale) } else { $0.null() }
              }
            }
          }
          $0.field("total", sum: total, scale: scale)
        }
      }
    }
  }

  // MARK: Statement

  private static let month: Int64 = 31 * 86_400_000_000

  /// Returns all balance changes as CSV (RFC 4180). `?from=&to=` are in microseconds and default to
  /// the last 31 days. After 5,000 lines, `X-Castle-Next` holds the query for the next page.
  func statement(_ caller: AuthenticatedUser) throws(UserError) -> Action {
    let parameters = try parameters()
    let to = min(try Self.integer("to", parameters) ?? time, time)
    let from = try Self.integer("from", parameters) ?? max(0, to - Self.month)
    let after = try Self.integer("after", parameters) ?? from
    guard let format = StatementFormat(parameter: parameters.filter("format")) else {
      throw .input(InputError(.invalid("format")))
    }
    guard from < to else { throw .input(.emptyPeriod) }
    guard (from..<to).contains(after) else { throw .input(.outsidePeriod) }
    return readState(caller) { [self] model, user in
      let reader = try StatementReader(
        of: user.account, from: from, to: to, start: after, model)
      return try StatementTable.page(
        reader, as: format, model, next: { "from=\(from)&to=\(to)&after=\($0)" + format.query },
        again: { then in readState(caller) { model, _ in try then(model) } })
    }
  }
}
