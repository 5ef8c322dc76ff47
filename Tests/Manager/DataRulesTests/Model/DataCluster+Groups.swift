import ClusterModel
import ClusterStore
import Orchestration

@testable import DataRules
@testable import ManagerTestKit
@testable import Protection

extension DataCluster {
  /// Checks that data which is backed up together is also restored together, and fails over together.
  func checkGroups() throws {
    let graph = DataGraph(view)
    let items = BackupCoverage(view).entries.filter { $0.exclusion == nil && !$0.item.isOptional }.map(\.item)
    for item in items {
      let saved = items.filter { $0.group == item.group }.map(\.volume)
      let restored = graph.sameMoment(as: [item.volume]).records.filter { record in
        record.nodeID == item.volume.nodeID && items.contains { $0.volume.id == record.id }
      }
      guard Set(saved.map(\.id)) == Set(restored.map(\.id)) else {
        throw DataViolation(.groups, "\(saved.map(\.name)) are saved together, but \(restored.map(\.name)) restored")
      }
      guard item.volume.obstacleToStandby == nil else { continue }
      let failover = StandbyPlacement([item.volume], graph: graph, in: view).records.map(\.id)
      for record in saved where record.obstacleToStandby == nil && !failover.contains(graph.outermost(record).id) {
        // A global service mounts its volume on that node only.
        if record.name.contains(DataOperator.globalService) { continue }
        throw DataViolation(.groups, "\(item.volume.name) would fail over without \(record.name)")
      }
    }
  }
}
