/// What a manager tells a worker over its session: the node's complete desired state first, then changes to it, or the
/// complete state again when the manager lost its place.
///
/// It has one member for each kind of state. A worker applies dependencies before the tasks that need them.
package struct Assignment: Sendable, Equatable {
  /// Anything that a complete assignment leaves out is to be removed.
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
  /// New or changed.
  package var updated: [Object]
  package var removed: [Object.ID]

  package init(updated: [Object] = [], removed: [Object.ID] = []) {
    self.updated = updated
    self.removed = removed
  }

  package var isEmpty: Bool { updated.isEmpty && removed.isEmpty }
}

/// One line of a worker's report.
package struct TaskStatusUpdate: Sendable, Hashable {
  package var taskID: TaskID
  package var status: TaskStatus

  package init(taskID: TaskID, status: TaskStatus) {
    self.taskID = taskID
    self.status = status
  }
}
