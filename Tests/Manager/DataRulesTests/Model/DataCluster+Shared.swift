import ClusterModel

@testable import ClusterStore
@testable import DataRules
@testable import ManagerCore
@testable import ManagerTestKit

/// The leader's work for the shared file system.
extension DataCluster {
  typealias Inspection = (mounts: [NodeID: [String: NodeMount]], proofs: [String: PathProof])

  /// Runs the real proof against the machines. Other paths than those of the share would get no proof.
  func inspectMounts(of paths: some Sequence<String>) -> Inspection {
    let paths = paths.filter(\.isOnShare).sorted()
    guard !paths.isEmpty, judge.shared.provesPaths else { return ([:], [:]) }
    let inspection = calls.ask(machines.filter(\.isConnected)) { [view] nodes -> Inspection in
      let mounts = await nodes.inspectMounts(of: paths, in: view)
      return (mounts, await nodes.prove(mounts, in: view))
    }
    return inspection ?? ([:], [:])
  }

  /// One pass of each of the `SharedStorageLoops`.
  func runSharedStorageLoops() throws {
    let records = view.volumes.filter { $0.shared != nil }
    if records.isEmpty { return }
    let users = view.volumeUsers()
    let paths = Set(records.filter { users[$0.id] != nil }.compactMap(\.hostPath)).sorted()
    let reach = machines.map { $0.isConnected ? "\($0.id) \($0.hasShare)" : "" }
    let inputs: [AnyHashable] = [paths, reach, Set(records.compactMap(\.shared?.mounts))]
    if inspection?.inputs != inputs { inspection = (inputs, inspectMounts(of: paths)) }
    let (mounts, proofs) = inspection?.result ?? ([:], [:])
    missedMounts = try update {
      try SharedStorageLoops.note(mounts, proofs, of: paths, missedBefore: missedMounts, now: now, in: &$0)
    }
    for var task in view.tasks(using: records) where bug == .movesWritersEarly && !task.isMeantToRun {
      task.status.state = .shutdown
      try update { try $0.put(task) }
    }
    try update { try WriterGroup.moveAll(now: now, in: &$0) }
  }
}
