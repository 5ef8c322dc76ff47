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
  /// Returns a stack and its data to the latest copy that an update has kept. The value is that of `rollBackStack`.
  case rollBackData = "rollback-data-stack"
  case backUpStack = "backup-stack"
  /// Asks the registries for new images.
  case checkStack = "check-stack"
  /// These cover all stacks, and ignore their name. `updateAll` takes the images that the last check has found.
  case checkAll = "check-all", updateAll = "update-all", backUpAll = "backup-all"
  /// Silences alerts. The action's value is a number of hours; 0 ends the silence.
  case silence
  case drain, activate
  /// Each of these returns the question of the action that its name ends with, and changes no service.
  case planRollback = "plan-rollback", planStackRollback = "plan-rollback-stack"
  case planDataRollback = "plan-rollback-data-stack"
  case planStackUpdate = "plan-update-stack", planUpdateAll = "plan-update-all", planDrain = "plan-drain"

  var needsValue: Bool { [.scale, .rollBack, .rollBackStack, .rollBackData, .silence].contains(self) }

  /// The RPC that makes the change.
  var method: String {
    switch self {
    case .scale, .restart: "UpdateService"
    case .restartContainers, .start, .stop, .startStack, .stopStack, .restartStack: "ControlServices"
    case .promote, .rollBack, .planRollback: "ChangeRollout"
    // A viewer may check too, but the result is then not stored for the page.
    case .updateStack, .updateAll, .checkStack, .checkAll, .planStackUpdate, .planUpdateAll: "StartUpdate"
    case .planDataRollback, .rollBackData: "StartRestore"
    case .rollBackStack, .planStackRollback: "RollBackStack"
    case .backUpStack, .backUpAll: "RunBackup"
    case .silence: "SilenceAlerts"
    case .drain, .activate, .planDrain: "UpdateNode"
    }
  }
}
