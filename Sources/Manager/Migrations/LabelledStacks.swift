import ClusterModel
import ClusterStore
import ManagerCore
import Orchestration
import Stacks

/// Stores the stacks of 0.2.0, which had only the labels of their objects.
enum LabelledStacks {
  static func steps(in view: StoreView) -> [Migration.Step] {
    let names = view.labelledMembers().keys.filter { view.stack($0)?.deploys.isEmpty != false }.sorted()
    return names.flatMap { name in
      let updating = view.services(ofStack: name).filter { !$0.deleting && $0.isUpdatingAfterJobs }
      // The stack goes last, because its first deploy marks it as converted.
      let sync = Migration.Step("stack \(name)") { try StackRecords.syncStack(name, in: &$0) }
      return updating.sorted(on: \.spec.name).map(bindJobs) + [sync]
    }
  }

  /// 0.2.0 did not record which job an update waits for.
  private static func bindJobs(of service: ClusterService) -> Migration.Step {
    Migration.Step("service \(service.spec.name)") {
      try AwaitedJobs.bindJobs(of: service.id, isUpdated: true, in: &$0)
    }
  }
}
