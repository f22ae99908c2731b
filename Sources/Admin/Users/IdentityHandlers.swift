// IdentityHandlers: tells an identity service whose verification link it has received, and that customer's state.
//
// Invariant: no response holds personal data, or describes an operator.
// Not here: issuing the link (CustomerAPI), levels, approvals and locks (UserChangeHandlers).

import Gateway
import Market
import Schema

/// The reads of an identity service.
struct IdentityHandlers: AdminHandlers {
  let context: AdminContext

  /// Returns the customer for whom `{token}` was issued.
  func identify() throws(AdminRequestError) -> Action {
    try context.requireFreshCatalog()
    let token = try context.readBody { fields throws(AdminFailure) in try fields.text("token") }
    guard let link = Link(token, try context.requireAuthenticator().vault, at: context.time),
      link.purpose == .verification, let user = context.catalog.directory.user(link.user),
      link.isValid(for: user)
    else {
      let problem =
        "the token is invalid or has expired; the customer must start again from the exchange's site"
      throw .failure(AdminFailure(404, problem, code: "link"))
    }
    return show(user)
  }

  func show(_ customer: User) -> Action {
    .reading { model in
      let directory = model.catalog.directory
      let user = directory.user(customer.id) ?? customer
      return AdminResponse.object(at: model.appliedIndex) { w in
        w.field("person", user.id.value)
        w.field("accountId", user.account.value)
        w.field("state", user.state.text)
        w.field("level", user.level(at: context.time))
        w.field("levelEnds", Int64(user.levelEnds) * User.day)
        w.field("depositLevel", directory.policy.identityChecks.depositLevel)
        w.field("tradeLevel", directory.policy.identityChecks.tradeLevel)
      }
    }
  }
}

extension AdminContext {
  var isIdentityService: Bool {
    if case .user(let login) = caller { login.user.roles == .identity } else { false }
  }

  /// Unlike `user`, it takes no login name and finds no operator.
  func customer(withID text: String) throws(AdminRequestError) -> User {
    guard let id = UInt64(text) else {
      throw .failure(
        AdminFailure(403, "an identity service must name a customer by id", code: "role"))
    }
    guard let user = catalog.directory.user(UserID(id)), !user.isOperator else {
      throw .unknownName(AdminFailure(404, "no such customer: \(id)"))
    }
    return user
  }
}
