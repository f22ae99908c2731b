// ResealHandlers: key rotation. Re-encrypts all stored secrets with the next cluster secret.
//
//   POST keys/reseal  {"key", "person"}
//     -> {"secret", "moved", "key", "person", "done", "lostKeys", "lostPersons"}
//
// Each request handles one batch. Pass the response's `key` and `person` to continue. Repeating a
// finished pass changes nothing.
// Invariant: nothing is re-encrypted until every member has the new secret. A read replica that has left is exempt; if
// it returns without that secret, it does not serve.
// Not here: which values are encrypted (Gateway).

import Gateway
import Market
import Replica
import Schema

/// The routes for rotating the cluster secret.
struct ResealHandlers: AdminHandlers {
  let context: AdminContext

  /// The maximum age of a usable status report, in microseconds.
  private static let reportAgeMax: Int64 = 15_000_000

  func reseal() throws(AdminRequestError) -> Action {
    guard let vault = context.vault else {
      throw .failure(
        AdminFailure(409, "this node has no cluster secret; start it with --next-secret-file"))
    }
    let (key, user) = try context.readBody { fields throws(AdminFailure) in
      (
        UInt64(try fields.optionalInteger("key", in: 0...Int64.max) ?? 0),
        UInt64(try fields.optionalInteger("person", in: 0...Int64.max) ?? 0)
      )
    }
    try context.requireFreshCatalog()
    let wanted = vault.secrets.wanted
    let isFirst = key == 0 && user == 0
    if isFirst || context.catalog.directory.secret != wanted { try requireMembers(have: wanted) }
    let nextBatch: @Sendable () -> Action = {
      reencrypt(after: KeyID(key), UserID(user), to: wanted, vault)
    }
    if context.catalog.directory.secret == wanted { return nextBatch() }
    return context.submit(.users(.setSecret(wanted))) { _, _ in nextBatch() }
  }

  private func requireMembers(have secret: SecretName) throws(AdminRequestError) {
    let status = context.status
    // Read replicas do not connect to each other, and a voter needs a moment after its start.
    let knowsReaders = !status.replica.id.isReader && status.uptimeSeconds >= 5
    for id in status.replica.members.map(\.member.id) where id != status.replica.id {
      let report = status.statusReport[id]
      let isStale = report.map { status.time - $0.time >= Self.reportAgeMax } ?? false
      if id.isReader, knowsReaders, isStale || !status.connected.contains(id) { continue }
      guard let statusReport = report?.statusReport, !isStale else {
        throw .failure(
          AdminFailure(
            409,
            "node \(id) has not reported which secrets it has: retry if a node was just restarted; "
              + "otherwise start node \(id), or remove it from the cluster", code: "notReported"))
      }
      guard statusReport.secrets.contains(secret) else {
        throw .failure(
          AdminFailure(
            409,
            "node \(id) does not have the new secret, according to its last report: start it with "
              + "--next-secret-file, or retry if you just did", code: "secretMissing"))
      }
    }
  }

  private func reencrypt(
    after key: KeyID, _ user: UserID, to secret: SecretName, _ vault: Vault
  ) -> Action {
    .readState(
      then: { model in
        do {
          guard model.catalog.directory.secret == secret else {
            return .respond(
              AdminResponse.error(
                AdminFailure(409, "another node is re-encrypting with a different secret")))
          }
          let pass = try ResealPass(after: key, user, in: model, vault, context.secrets)
          let response = Action.respond(Self.response(pass, secret))
          let done = pass.isLast ? reencryptItems(then: response) : response
          let rehash = Command.users(.identity(.reseal(pass.identities)))
          let rest = pass.identities.isEmpty ? done : context.submit(rehash) { _, _ in done }
          if pass.moved == Reseal() { return rest }
          return context.submit(.users(.reseal(pass.moved))) { _, _ in rest }
        } catch {
          return .respond(AdminResponse.unreadable)
        }
      }, failure: AdminResponse.error(AdminFailure(503, "the stored state could not be read")))
  }

  private func reencryptItems(then done: Action) -> Action {
    .gather { (model, place: QueuePlace?) in
      let page = model.unassignedItems(after: place, limit: 200)
      let renewed = page.items.compactMap { item -> UnassignedItem? in
        var new = item
        new.details = context.secrets.renewed(item.details) ?? item.details
        return new == item ? nil : new
      }
      return ListPage(items: renewed, next: page.next)
    } then: { items, _ in
      store(items[...], then: done)
    }
  }

  private func store(_ items: ArraySlice<UnassignedItem>, then done: Action) -> Action {
    guard case let part = items.prefix(BooksCommand.resealedMax), !part.isEmpty else { return done }
    return context.later().submit(.books(.reseal(Array(part)))) { _, _ in
      store(items.dropFirst(part.count), then: done)
    }
  }

  private static func response(_ pass: ResealPass, _ secret: SecretName) -> Response {
    .json {
      $0.object { w in
        w.field("secret", secret.description)
        w.field("moved", pass.moved.keys.count + pass.moved.logins.count)
        w.field("key", pass.key.value)
        w.field("person", pass.user.value)
        w.field("done", pass.isLast)
        for (name, numbers) in [
          ("lostKeys", pass.lostKeys.map(\.value)), ("lostPersons", pass.lostUsers.map(\.value)),
        ] {
          w.key(dynamic: name)
          w.array { w in for number in numbers { w.int(number) } }
        }
      }
    }
  }
}
