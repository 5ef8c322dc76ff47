import ClusterModel
import ClusterStore
package import ManagerCore

/// A loop on the leader that runs `UpdateSchedule`. It is idle while no service has `x-warren.update`.
package enum UpdateLoop {
  package static func run(_ context: OperationContext, in loops: LoopContext) async {
    let store = context.store
    await LeaderLoop("check-images", in: loops).run(wakingOn: [.stack]) {
      guard store.view.services.contains(where: { $0.spec.imageUpdates != nil }) else { return .done }
      let now = store.now()
      // List the registry's tags only for the `notify` policy, because no other policy reports newer tags.
      let results = await ImageChecker(context).check(UpdateSchedule.due(at: now, in: store.view)) {
        $0.spec.imageUpdates?.schedule == nil
      }
      try Task.checkCancellation()
      for (stack, results) in Dictionary(grouping: results, by: { $0.service.spec.stack ?? "" }) {
        try await context.update { try UpdateSchedule.apply(results, ofStack: stack, now: now, in: &$0) }
      }
      // Wake at the next full minute, the resolution of a schedule.
      return .again(after: .seconds(60 - store.now().seconds % 60))
    }
  }
}
