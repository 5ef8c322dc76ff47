import ClusterModel

extension RolloutJudge {
  func judgeData(_ step: JudgedStep, _ ledger: inout Ledger) throws(Violation) {
    for task in step.nextTasks where task.hasData && task.status.state != .pending {
      guard let node = task.nodeID else { continue }
      let data = task.spec.container.mounts.first?.source == "data" ? 0 : task.slot
      let home = ledger.homes[data] ?? node
      ledger.homes[data] = home
      if node != home {
        throw Violation(.data, "\(task.displayName) (\(task.id)) is on \(node), and its data on \(home)")
      }
      guard task.desiredState == .shutdown, task.revision == step.next.revision, !step.next.isRolling,
        !step.service.isRolling
      else { continue }
      let wanted = step.tasks.filter { $0.slot == task.slot && $0.desiredState == .running }
      if wanted.count == 1, wanted[0].id == task.id, wanted[0].status.isUp {
        throw Violation(.data, "\(task.displayName) (\(task.id)) is stopped, though it can run nowhere else")
      }
    }
  }
}

extension ClusterTask {
  var hasData: Bool { spec.pin || !spec.container.mounts.isEmpty }
}
