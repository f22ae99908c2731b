// ReservesHandlers: serves the proof of liabilities: the public summary, and each account's Merkle paths.
//
// Invariant: a caller gets only the paths of its own account and of that account's sub-accounts.
// Not here: reading the proof (Gateway's ProofFile), building it (exctl).

import Gateway
import Market
import Reserves
import Schema
import Support
import Wire

/// The location of the published proof of liabilities.
public protocol ProofSource: Sendable {
  /// Passes the proof to `render`, or `nil` if none is published. Blocks on the disk.
  ///
  /// - Returns: the rendered response, or `nil` if the proof cannot be read.
  func withProof(_ render: (ProofFile?) throws -> Response) -> Response?
}

extension APIError {
  static let proofUnreadable = APIError(
    503, -1001, "The proof of liabilities cannot be read on this server.", retryAfter: 1)
}

/// Handlers for `GET /castle/v1/reserves` and `GET /castle/v1/reserves/proof`.
enum ReservesHandlers {
  private static let subAccountsMax = 1_000
  private static let unpublished = Response(body: Array(#"{"published":false}"#.utf8))

  /// Returns each asset's root, liabilities and reported holdings.
  static func summary(
    _ parameters: Parameters, _ catalog: Catalog, _ settings: GatewaySettings
  ) throws(APIError) -> HandlerResult {
    .readProof { proof in proof.map { Response(body: $0.summary) } ?? unpublished }
  }

  /// Returns the paths of the caller's account, or of its sub-account `accountId`.
  static func proof(
    _ parameters: Parameters, _ catalog: Catalog, _ caller: Caller
  ) throws(APIError) -> HandlerResult {
    let own = caller.account.id
    let account = try parameters.integer("accountId").map { AccountID(UInt64($0)) } ?? own
    // Reading the state first also rejects a key that another node has just revoked.
    return .readState { model in
      let directory = model.catalog.directory
      guard account == own || directory.account(account)?.parent == own else {
        return .respond(.error(.invalid("accountId")))
      }
      return .readProof { proof in
        try proof.map { try response($0, account, directory) } ?? unpublished
      }
    }
  }

  private static func response(
    _ proof: ProofFile, _ account: AccountID, _ directory: Directory
  ) throws -> Response {
    let inclusions = try proof.inclusions(of: account)
    let subAccounts = try proof.subAccounts(of: account, limit: subAccountsMax)
      .compactMap { directory.account($0) }.filter { $0.parent == account }
    return .json(capacity: 8192) { json in
      json.object { json in
        json.field("published", true)
        json.field("index", proof.index)
        json.field("accountId", account.value)
        json.key("subAccounts")
        json.array { json in
          for info in subAccounts {
            json.object {
              $0.field("accountId", info.id.value)
              $0.field("name", info.name)
            }
          }
        }
        json.key("assets")
        json.array { json in
          for inclusion in inclusions {
            json.object { json in
              json.field("asset", inclusion.asset)
              json.key("leaves")
              json.array { for path in inclusion.paths { write(path, inclusion.scale, into: &$0) } }
            }
          }
        }
      }
    }
  }

  private static func write(_ path: ProofFile.Path, _ scale: Int, into json: inout JSONWriter) {
    json.object { json in
      json.field("position", path.position)
      json.field("amount", decimal: path.leaf.amount, scale: scale)
      json.field("salt", Hex.encode(path.leaf.salt))
      json.key("path")
      json.array { json in
        for sibling in path.siblings {
          json.object {
            $0.field("hash", Hex.encode(sibling.hash))
            $0.field("sum", decimal: sibling.sum, scale: scale)
          }
        }
      }
    }
  }
}

extension ReservesHandlers {
  static let summarySchema = JSONSchema.object([
    "published": .flag, "index?": .integer(), "time?": .text,
    "assets?": .list(
      .object([
        "asset": .text, "scale": .integer(), "root": .text, "depth": .integer(),
        "liabilities": .decimal, "held?": .decimal, "inFlight?": .decimal, "uncredited?": .decimal,
        "reportedAt?": .text,
      ])),
    "networks?": .list(
      .object(["network": .text, "blockHeight?": .integer(), "addresses": .list(.text)])),
  ])

  static let proofSchema = JSONSchema.object([
    "published": .flag, "index?": .integer(), "accountId?": .integer(),
    "subAccounts?": .list(.object(["accountId": .integer(), "name": .text])),
    "assets?": .list(.object(["asset": .text, "leaves": .list(.shared("ProofLeaf"))])),
  ])

  static let leafSchema = JSONSchema.object([
    "position": .integer(), "amount": .decimal, "salt": .text,
    "path": .list(.object(["hash": .text, "sum": .decimal])),
  ])
}
