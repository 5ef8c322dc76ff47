import ClusterModel
import ClusterStore
import Consensus
import ManagerCore
import Raft

/// Reports a full or nearly full disk, with its largest items and a command that frees space.
enum DiskCondition {
  static func find(for node: ClusterNode, _ inputs: ConditionInputs) -> Condition? {
    let faults = node.reportedFaults
    // A manager with no room for its log cannot store its own fault report, so check Raft's status too.
    let isFull = faults.isDiskFull || (inputs.raft.isDiskFull && node.memberID == inputs.raft.own.rawValue)
    guard isFull || faults.isDiskLow || !node.diskPressure.isEmpty else { return forecast(for: node) }
    var predicate = isFull ? "has a full disk" : "has a disk that is nearly full"
    if faults.lacksInodes { predicate += " (of inodes)" }
    let largest = faults.largestItems.map { "\($0.title) (\(size(of: $0, inFiles: faults.lacksInodes)))" }
    if !largest.isEmpty { predicate += "; largest: \(largest.joined(separator: ", "))" }
    let remedy = faults.largestItems.lazy.compactMap { self.remedy(for: $0, on: node.id, in: inputs.view) }.first
    let next = "\(remedy ?? "free space on \(node.id)"); see 'warren df \(node.id)'"
    var condition = node.warning("disk-low", predicate, next: next, detail: node.diskPressure)
    if isFull { condition.severity = .critical }
    return condition
  }

  private static func forecast(for node: ClusterNode) -> Condition? {
    let days = node.reportedFaults.daysUntilFull
    guard days > 0 else { return nil }
    return node.warning(
      "disk-filling", "will have a full disk within \(days == 1 ? "a day" : "\(days) days") at its steady rate",
      next: "see what takes the space in 'warren df \(node.id)', and what writes in 'warren stats --since 12h'")
  }

  private static func size(of item: DiskItem, inFiles: Bool) -> String {
    (item.isPartial ? "at least " : "") + (inFiles ? "\(item.files) files" : ByteCount.text(item.bytes))
  }

  /// Advice on freeing the item's space. Nil if the item is needed, or Warren removes it automatically. The advice
  /// never deletes data in use.
  private static func remedy(for item: DiskItem, on node: NodeID, in view: StoreView) -> String? {
    switch item.kind {
    case .container, .log:
      return view.task(TaskID(item.id)).flatMap { removal(of: $0, in: view) }.map {
        "to discard \(item.title), run \($0)"
      }
    case .volume, .path:
      // Give the host path: the full disk may have crashed the container, so the user cannot clean up inside it.
      let data = "\(view.node(node)?.description.dataDirectory ?? "")/volumes/\(item.id)/data"
      return
        "empty or delete the files that are not needed; "
        + "'du -ah \(item.kind == .path ? item.name : data)' on \(node) lists them"
    case .trash:
      return "to delete \(item.title) for good, run 'warren volume delete --now \(item.id)\(VolumeCopy.idSuffix)'"
    case .image: return item.isUnused ? "run 'warren image prune'" : nil
    case .other:
      return "delete files that are not Warren's; 'du -xh -d 2 $(stat -c %m \(item.disk))' on \(node) finds them"
    case .copy: return nil
    }
  }

  /// Returns the commands that remove the task's files and logs, but keep its volumes and bind mounts.
  private static func removal(of task: ClusterTask, in view: StoreView) -> String? {
    guard let spec = view.service(task.serviceID)?.spec else { return nil }
    if task.run != nil { return task.status.state.isTerminal ? nil : "'warren task stop \(task.id)'" }
    guard let replicas = spec.mode.replicas else { return "'warren service delete \(spec.name)', then deploy it again" }
    let scale = "warren service scale \(spec.name) --replicas"
    guard view.service(task.serviceID)?.control.isStopped == true else {
      return "'\(scale) 0', then '\(scale) \(replicas)'"
    }
    return "'\(scale) 0', and once there is room '\(scale) \(replicas)' and 'warren service start \(spec.name)'"
  }
}

extension DiskItem {
  fileprivate var title: String {
    switch kind {
    case .image: "image \(name)"
    case .container: "the files of container \(name)"
    case .log: "the log of \(name)"
    case .volume: "volume \(name)"
    case .path: "path \(name)"
    case .copy: "a copy of \(name)"
    case .trash: "the deleted volume \(name)"
    case .other: "other files"
    }
  }
}
