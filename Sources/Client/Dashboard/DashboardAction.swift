/// The action of a dashboard button. The raw value is its URL path below `actions/`.
package enum DashboardAction: String, CaseIterable, Sendable {
  /// Scales a service. The action's value is the number of replicas.
  case scale
  /// Replaces a service's tasks with new ones in a rolling update.
  case restart
  /// Restarts a service's containers in place.
  case restartContainers = "restart-containers"
  case start, stop, promote
  /// Rolls a service back. The action's value is the revision; 0 means the previous one.
  case rollBack = "rollback"
  case startStack = "start-stack"
  case stopStack = "stop-stack"
  case restartStack = "restart-stack"
  case updateStack = "update-stack"
  /// Rolls a stack back. The action's value is the deploy number that the page shows as current. The rollback is
  /// refused if there has been a later deploy, so an outdated page cannot undo it.
  case rollBackStack = "rollback-stack"
  case backUpStack = "backup-stack"
  /// Silences alerts. The action's value is a number of hours; 0 ends the silence.
  case silence
  case drain, activate

  var needsValue: Bool { [.scale, .rollBack, .rollBackStack, .silence].contains(self) }

  /// The RPC that makes the change.
  var method: String {
    switch self {
    case .scale, .restart: "UpdateService"
    case .restartContainers, .start, .stop, .startStack, .stopStack, .restartStack: "ControlServices"
    case .promote, .rollBack: "ChangeRollout"
    case .updateStack: "StartUpdate"
    case .rollBackStack: "RollBackStack"
    case .backUpStack: "RunBackup"
    case .silence: "SilenceAlerts"
    case .drain, .activate: "UpdateNode"
    }
  }
}
