import ClusterModel
import ClusterStore
import DataRules
import ManagerCore

/// Selects the data that an update copies just before its deploy, which is all data that the stack writes.
///
/// The data of unchanged services is copied too, because a changed service, such as a migration job, may modify another
/// service's database.
struct CheckpointPlan {
  private(set) var records: [ClusterVolume] = []
  /// The data that the stack writes but that is not copied, each with the reason.
  private(set) var uncovered: [(record: ClusterVolume, reason: String)] = []

  /// The data that is copied although it is left out, because a copied path contains it.
  private var enclosed: [ClusterVolume] = []

  /// - Parameters:
  ///   - names: the volumes and paths that the command leaves out.
  ///   - planned: the store as it will be after the update.
  init(ofStack stack: String, without names: [String] = [], in view: StoreView, planned: StoreView? = nil) {
    let mounted = [view, planned].compactMap(\.self).flatMap {
      $0.services(ofStack: stack).flatMap(MountResolver($0).data)
    }
    .filter(\.isWritten).map(\.record).distinct(by: \.id).sorted(on: \.backupName)
    let isKnown = { (record: ClusterVolume) in view.volume(record.id)?.hasData == true }
    let written = mounted.filter { (isKnown($0) || planned != nil && $0.isPath) && $0.options.type != "tmpfs" }
    let leftOut = UncopiedData(ofStack: stack, naming: names, in: planned ?? view).reasons
    let obstacle = { (record: ClusterVolume) -> String? in
      if !isKnown(record) { return "the stack has not written to it before" }
      if let reason = leftOut[record.id] { return reason }
      if record.kind == .mount, record.hostPath == nil { return "it is a mount of type \(record.options.type)" }
      return view.isReady(record.nodeID) ? record.nodeID.flatMap(view.node)?.outdatedReason : "its node is not up"
    }
    let copied = written.filter { obstacle($0) == nil }
    for record in written {
      // If two records name the same path, the one with the lower id covers both.
      let isWithinAnother = copied.contains {
        record.isInside($0) && (record.hostPath != $0.hostPath || $0.id < record.id)
      }
      if isWithinAnother, leftOut[record.id] != nil { enclosed.append(record) }
      if isWithinAnother { continue }
      if let reason = obstacle(record) { uncovered.append((record, reason)) } else { records.append(record) }
    }
  }

  /// The copies to make. They get new names and no labels, so that they are not mistaken for the stack's deleted
  /// volumes.
  func clones() -> [DataClone] {
    records.map { record in
      let name = ClusterVolume.Origin(project: VolumeCopy.updateProject, path: record.hostPath ?? record.name).name
      return DataClone(of: record, as: VolumeCopy(dataID: VolumeID.random().rawValue, name: name), fileName: "")
    }
  }

  var warnings: [Finding] {
    let gaps = uncovered.map { record, reason in
      record.finding(.drillSkipped, "the copy for a rollback does not cover \(record.backupName), because \(reason)")
    }
    let extras = enclosed.map {
      $0.finding(.drillSkipped, "\($0.backupName) is left out, but is copied with the path that contains it")
    }
    return gaps + extras
  }
}
