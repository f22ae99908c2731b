// AdminRouting: dispatches an admin request through the route table, and enforces role-based access
// control (RBAC).
//
// Invariant: the permission is checked before the handler runs, so a caller without it learns
// nothing about the names in the request. The engine checks each command again on every replica.
// Not here: the table (AdminRoutes), who holds a privilege (Schema's Privilege).

import Gateway
import Schema

/// The handlers of one resource. Each method that serves a route takes the path's arguments.
protocol AdminHandlers: Sendable {
  init(context: AdminContext)
}

/// A value that a handler may return.
protocol AdminHandlerResult: Sendable {
  var adminAction: AdminAction { get }
}

extension Action: AdminHandlerResult {
  var adminAction: AdminAction { .exchange(self) }
}

extension ControlRequest: AdminHandlerResult {
  var adminAction: AdminAction { .control(self) }
}

extension AdminAction: AdminHandlerResult {
  var adminAction: AdminAction { self }
}

/// A row of the admin API's route table.
struct AdminRoute: RouteRow {
  /// A handler for authenticated requests. It receives the path's arguments.
  typealias Handler = @Sendable (AdminContext, [String]) throws(AdminRequestError) -> AdminAction

  /// Who may call a route, and the code that serves it.
  enum Access: Sendable {
    /// Needs no login: the request body carries the credentials.
    case anonymous(@Sendable (HTTPRequest, OperatorAuthenticator, Int64) throws -> Action)
    /// Needs at least one of the privileges. An empty list denies everybody.
    case privileged([Privilege], Handler)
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

extension AdminRoute {
  /// Returns the row for a path with no arguments.
  static func route<Handlers: AdminHandlers>(
    _ method: String, _ path: String, _ privileges: [Privilege],
    _ handler:
      @escaping @Sendable (Handlers) -> () throws(AdminRequestError) -> some AdminHandlerResult
  ) -> AdminRoute {
    AdminRoute(method, path, privileges, arity: 0) { context, _ throws(AdminRequestError) in
      try handler(Handlers(context: context))().adminAction
    }
  }

  /// Returns the row for a path with one argument.
  static func route<Handlers: AdminHandlers>(
    _ method: String, _ path: String, _ privileges: [Privilege],
    _ handler:
      @escaping @Sendable (Handlers) -> (String) throws(AdminRequestError) ->
      some AdminHandlerResult
  ) -> AdminRoute {
    AdminRoute(method, path, privileges, arity: 1) { context, arguments throws(AdminRequestError) in
      try handler(Handlers(context: context))(arguments[0]).adminAction
    }
  }

  /// Returns the row for a path with two arguments.
  static func route<Handlers: AdminHandlers>(
    _ method: String, _ path: String, _ privileges: [Privilege],
    _ handler:
      @escaping @Sendable (Handlers) -> (String, String) throws(AdminRequestError) ->
      some AdminHandlerResult
  ) -> AdminRoute {
    AdminRoute(method, path, privileges, arity: 2) { context, arguments throws(AdminRequestError) in
      try handler(Handlers(context: context))(arguments[0], arguments[1]).adminAction
    }
  }

  private init(
    _ method: String, _ path: String, _ privileges: [Privilege], arity: Int,
    handler: @escaping Handler
  ) {
    precondition(
      path.count { $0 == "{" } == arity, "the handler of \(path) must take the path's arguments")
    self.init(method: method, path: path, access: .privileged(privileges, handler))
  }
}

extension AdminContext {
  /// Returns the action of the route that matches the request.
  func route() throws(AdminRequestError) -> AdminAction {
    guard request.path.hasPrefix(AdminAPI.prefix) else { throw pathNotFound }
    var path = request.path.dropFirst(AdminAPI.prefix.count)
    // The exctl of release 0.6 must work until the version is raised, and has its own name for this route.
    if path == "level", request.browser?.program == "exctl" { path = "behaviour" }
    switch AdminRoute.privileged.match(request.method, path) {
    case .notFound: throw pathNotFound
    case .wrongMethod(let allowed): throw .wrongMethod(allowed: allowed.joined(separator: ", "))
    case .found(let route, let arguments):
      guard case .privileged(let privileges, let handler) = route.access else { throw pathNotFound }
      try require(anyOf: privileges)
      try admitTool(route: route.path)
      return try fenced(handler(self, arguments.map { Self.unescaped($0[...]) }))
    }
  }

  var pathNotFound: AdminRequestError {
    .failure(AdminFailure(404, "no such path: \(request.path.prefix(100))"))
  }

  /// The privileges that the caller holds. The admin token cannot approve, because it is not a person.
  var privileges: [Privilege] {
    Privilege.allCases.filter { privilege in
      if case .token = caller, [.decide, .manageOwnPasskeys].contains(privilege) { return false }
      return (try? require(anyOf: [privilege])) != nil
    }
  }

  /// Rejects a caller who holds none of the privileges.
  func require(anyOf privileges: [Privilege]) throws(AdminRequestError) {
    switch caller {
    case .token:
      let holdsAll = !catalog.directory.policy.requiresUsers
      guard privileges.contains(where: { holdsAll || $0.permit.token }) else {
        // Another node may have just changed the policy, so this is retried on current state.
        throw .unknownName(Self.operatorRequired)
      }
    case .user(let login):
      guard privileges.contains(where: { !$0.permit.roles.isDisjoint(with: login.user.roles) })
      else {
        let roles = privileges.reduce(Roles()) { $0.union($1.permit.roles) }.list
        let remedy = roles.isEmpty ? "" : "; it needs one of: " + roles.replacing(",", with: ", ")
        let denied = Rejection.roleMissing.adminFailure
        throw .failure(AdminFailure(denied.status, denied.message + remedy, code: denied.code))
      }
    }
  }
}
