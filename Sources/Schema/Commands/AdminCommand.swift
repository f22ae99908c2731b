// AdminCommand: the protocol that the body of every admin command conforms to.
//
// The requirements have no defaults, so a new command does not compile until it has a privilege, a
// behaviour version, a layout and audit fields.
// Not here: the commands (MarketCommands, AccountCommands, MovementCommands), kind numbers (Command).

/// The body of a command that configures the exchange or an account, or moves funds.
protocol AdminCommand: Record {
  /// The privilege that the sender needs.
  var privilege: Privilege { get }

  /// The lowest behaviour version at which the command may enter the log. A new command must name
  /// a version that no released binary supports, because those binaries cannot decode it.
  var behaviour: UInt32 { get }

  /// Describes the command for the audit log by adding each of its fields to `fields`, except
  /// secrets and personal data. The text is hashed into the audit log, so changing it requires a
  /// new behaviour version.
  func describe(in fields: inout CommandFields)
}

/// The privilege that a command needs, or a marker that the engine must determine it.
package enum RequiredPrivilege {
  case fixed(Privilege)
  /// The privilege depends on the sender and on the user concerned, so the engine determines it.
  case dependsOnUsers(UserCommand)
}

extension Command {
  /// The lowest behaviour version at which the command may enter the log. Older binaries cannot
  /// decode it.
  public var behaviour: UInt32 {
    switch parts.body {
    case .order(_, let behaviour): behaviour
    case .admin(let command): command.behaviour
    case .users(let command): command.behaviour
    case .funds(let command): command.behaviour
    case .proven(let proven): max(proven.proof.behaviour, proven.command.behaviour)
    }
  }

  package var requiredPrivilege: RequiredPrivilege {
    switch parts.body {
    case .order(let privilege, _): .fixed(privilege)
    case .admin(let command): .fixed(command.privilege)
    case .users(let command): .dependsOnUsers(command)
    case .funds(let command): .fixed(command.privilege)
    case .proven(let proven): proven.command.requiredPrivilege
    }
  }
}
