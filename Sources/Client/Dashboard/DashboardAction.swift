/// What a button does. The raw value is its path below `actions/`.
package enum DashboardAction: String, CaseIterable, Sendable {
  /// The value is the number of replicas.
  case scale
  /// Replaces a service's tasks by its update policy.
  case restart
  /// Restarts a service's containers where they are.
  case restartContainers = "restart-containers"
  case start, stop, promote
  /// The value is the revision; 0 is the previous one.
  case rollBack = "rollback"
  case startStack = "start-stack"
  case stopStack = "stop-stack"
  case restartStack = "restart-stack"
  case updateStack = "update-stack"
  /// The value is the deploy that the page shows as current, so that an outdated page cannot undo a later one.
  case rollBackStack = "rollback-stack"
  case backUpStack = "backup-stack"
  /// The value is a number of hours; 0 ends the silence.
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
