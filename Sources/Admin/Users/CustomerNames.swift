// CustomerNames: gives each user one name in everything that operators read.
//
// A customer goes by the name of their account, which is not personal data. An operator goes by
// their login name.
// Not here: customers' masked email addresses (UserHandlers).

import Gateway
import Market
import Schema

/// Replaces user and account ids with names.
struct CustomerNames {
  let model: ReadModel
  let authenticator: OperatorAuthenticator?
  /// Operators' names are encrypted, and a page of records repeats a few of them.
  private var known: [UserID: String] = [:]

  init(_ model: ReadModel, _ authenticator: OperatorAuthenticator?) {
    self.model = model
    self.authenticator = authenticator
  }

  /// Returns a customer's account name, or `nil` for anybody else.
  func customer(_ id: UserID) -> String? {
    guard let user = model.catalog.directory.user(id), user.account != .operator else {
      return nil
    }
    return model.catalog.accountName(user.account)
  }

  /// Returns the name of a customer or operator, or `nil` if it is unknown or erased.
  mutating func user(_ id: UserID) -> String? {
    if let name = customer(id) ?? known[id] { return name }
    known[id] = (try? authenticator?.vault.profile(of: id, model))?.login
    return known[id]
  }

  /// Returns `name=value` pairs with the ids of accounts and users replaced by their names.
  mutating func named(_ details: String) -> String {
    var pairs: [String] = []
    for pair in details.split(separator: " ") {
      let halves = pair.split(separator: "=", maxSplits: 1)
      var name: String?
      if halves.count == 2, let id = UInt64(halves[1]) {
        if ["account", "from", "to", "parent", "payer"].contains(halves[0]) {
          name = model.catalog.accountName(AccountID(id))
        } else if halves[0] == "person" {
          name = user(UserID(id))
        }
      }
      // `account=all` and `account=new` have their own meanings.
      pairs.append(
        name.flatMap { ["", "all", "new"].contains($0) ? nil : "\(halves[0])=\($0)" }
          ?? String(pair))
    }
    return pairs.joined(separator: " ")
  }
}
