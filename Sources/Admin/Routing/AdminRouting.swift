// AdminRouting: dispatches an admin request through the route table and enforces the route's
// permission.
//
// Invariant: the permission is checked before the handler runs, so a caller without it learns
// nothing about the names in the request. The engine checks each command again on every replica.
// Not here: the table (AdminRoutes), who holds a privilege (Schema's Privilege).

import CustomerAPI
import Gateway
import Schema

/// A row of the admin API's route table.
struct AdminRoute: RouteRow {
  /// A handler for authenticated requests. It receives the path's arguments.
  typealias Handler<Outcome> = @Sendable (AdminContext, [String]) throws -> Outcome

  /// Who may call a route, and the code that serves it.
  enum Access: Sendable {
    /// Needs no login: the request body carries the credentials.
    case anonymous(@Sendable (HTTPRequest, OperatorAuthenticator, Int64) throws -> Action)
    /// Needs at least one of the privileges. An empty list denies everybody.
    case privileged([Privilege], Handler<AdminAction>)
  }

  let method: String
  let path: String
  let access: Access

  /// The privileges that admit a caller; `nil` if the route needs no login.
  var privileges: [Privilege]? {
    if case .privileged(let privileges, _) = access { privileges } else { nil }
  }

  static let anonymous = Router(all.filter { $0.privileges == nil })
  static let privileged = Router(all.filter { $0.privileges != nil })
}

extension AdminContext {
  /// Returns the action of the route that matches the request.
  func route() throws(AdminRequestError) -> AdminAction {
    guard request.path.hasPrefix(AdminAPI.prefix) else { throw noPath }
    let path = request.path.dropFirst(AdminAPI.prefix.count)
    switch AdminRoute.privileged.match(request.method, path) {
    case .notFound: throw noPath
    case .wrongMethod(let allowed): throw .wrongMethod(allowed: allowed.joined(separator: ", "))
    case .found(let route, let arguments):
      guard case .privileged(let privileges, let handler) = route.access else { throw noPath }
      try require(anyOf: privileges)
      do {
        return try handler(self, arguments)
      } catch {
        // Closures do not infer typed throws, so the table's handlers are declared untyped.
        throw error as? AdminRequestError ?? .failure(AdminFailure(500, "internal error: \(error)"))
      }
    }
  }

  var noPath: AdminRequestError {
    .failure(AdminFailure(404, "no such path: \(request.path.prefix(100))"))
  }

  /// Rejects a caller who holds none of the privileges.
  func require(anyOf privileges: [Privilege]) throws(AdminRequestError) {
    switch caller {
    case .token:
      let holdsAll = !catalog.directory.policy.requiresPeople
      guard privileges.contains(where: { holdsAll || $0.permit.token }) else {
        // Another node may have just changed the policy, so this is retried on current state.
        throw .unknownName(Self.personMissing)
      }
    case .person(let login):
      guard privileges.contains(where: { !$0.permit.roles.isDisjoint(with: login.person.roles) })
      else { throw .failure(AdminResponse.failure(of: .roleMissing)) }
    }
  }
}
