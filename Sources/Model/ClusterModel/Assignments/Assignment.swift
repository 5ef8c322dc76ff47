/// One message from a manager to a worker over its session. The first message has the node's whole desired state, and
/// later messages have only changes. A full assignment is sent again if the manager has lost track of the changes.
///
/// There is one property for each kind of state. A worker applies dependencies before the tasks that need them.
package struct Assignment: Sendable, Equatable {
  /// Whether this is the node's whole desired state. If so, the worker removes every object that is not listed.
  package var isComplete = false
  package var secrets = Changes<NodeSecret>()
  package var network = Changes<NetworkRecord>()
  package var ingress = Changes<IngressRecord>()
  package var catalog = Changes<CatalogRecord>()
  package var backups = Changes<BackupPlan>()
  package var standbys = Changes<StandbyPlan>()
  package var tasks = Changes<ClusterTask>()

  package init() {}

  package static func complete(_ tasks: [ClusterTask], secrets: [NodeSecret] = []) -> Assignment {
    var assignment = Assignment()
    (assignment.isComplete, assignment.tasks.updated, assignment.secrets.updated) = (true, tasks, secrets)
    return assignment
  }

  package static func change(updated: [ClusterTask], removed: [TaskID]) -> Assignment {
    var assignment = Assignment()
    assignment.tasks = Changes(updated: updated, removed: removed)
    return assignment
  }
}

/// Changes to the objects of one kind.
package struct Changes<Object: Identifiable & Equatable & Sendable>: Sendable, Equatable where Object.ID: Sendable {
  /// The objects that are new or have changed.
  package var updated: [Object]
  package var removed: [Object.ID]

  package init(updated: [Object] = [], removed: [Object.ID] = []) {
    self.updated = updated
    self.removed = removed
  }

  package var isEmpty: Bool { updated.isEmpty && removed.isEmpty }
}

/// One task's entry in a worker's status report.
package struct TaskStatusUpdate: Sendable, Hashable {
  package var taskID: TaskID
  package var status: TaskStatus

  package init(taskID: TaskID, status: TaskStatus) {
    self.taskID = taskID
    self.status = status
  }
}
