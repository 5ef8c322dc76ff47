import ClusterModel
import ClusterStore
import Consensus
import ManagerCore
import Raft

/// Reports a full or nearly full disk, with its largest items and a command that frees space.
enum DiskCondition {
  static let lowKind = "disk-low"

  /// The condition of the disks that hold the node's own directories.
  static func find(for node: ClusterNode, _ inputs: ConditionInputs) -> Condition? {
    let faults = node.reportedFaults
    // A manager with no room for its log cannot store its own fault report, so check Raft's status too.
    let isFull = faults.isDiskFull || (inputs.raft.isDiskFull && node.memberID == inputs.raft.own.rawValue)
    guard isFull || faults.isDiskLow || !node.diskPressure.isEmpty else { return forecast(for: node) }
    var predicate = lack(isFull: isFull, ofInodes: faults.lacksInodes)
    let largest = faults.largestItems.map { "\($0.title) (\(size(of: $0, inFiles: faults.lacksInodes)))" }
    if !largest.isEmpty { predicate += "; largest: \(largest.joined(separator: ", "))" }
    let next = "\(advice(for: node, isFull: isFull, in: inputs.view)); see 'warren df \(node.id)'"
    var condition = node.warning(lowKind, predicate, next: next, detail: node.diskPressure)
    if isFull { condition.severity = .critical }
    return condition
  }

  private static func advice(for node: ClusterNode, isFull: Bool, in view: StoreView) -> String {
    let faults = node.reportedFaults
    let items = faults.largestItems.filter { remedy(for: $0, on: node.id, in: view) != nil }
    // A media library is the largest item on most disks that have one, and seldom why they have filled.
    let significant = min((items.first?.bytes ?? 0) / 4, 1 << 30)
    let item = items.first { $0.isDisposable && $0.bytes >= significant && !faults.lacksInodes } ?? items.first
    let advice = item.flatMap { remedy(for: $0, on: node.id, in: view) } ?? "free space on \(node.id)"
    let own = faults.disks.filter { $0.isOwn && $0.state != .stalled }
    guard let disk = own.first(where: { $0.directory == item?.disk }) ?? own.first, let note = snapshotNote(for: disk)
    else { return advice }
    guard isFull, let item, item.isDisposable else { return advice + note }
    // Preallocation reserves nothing on this file system, so Warren's commands cannot store their changes.
    return "Warren cannot remove anything from a full \(disk.fileSystem) disk, so first empty a large file on "
      + "\(node.id) with 'truncate -s 0 FILE'" + (item.path.isEmpty ? "" : " ('du -ah \(item.path)' lists some)")
      + "; then \(advice)\(note)"
  }

  private static func forecast(for node: ClusterNode) -> Condition? {
    let days = node.reportedFaults.daysUntilFull
    guard days > 0 else { return nil }
    return node.warning("disk-filling", forecast(days: days), next: forecastAdvice(on: node.id))
  }

  private static func forecast(days: Int) -> String {
    "will have a full disk within \(days == 1 ? "a day" : "\(days) days") at its steady rate"
  }

  private static func forecastAdvice(on node: NodeID) -> String {
    "see what takes the space in 'warren df \(node)', and what writes in 'warren stats --since 12h'"
  }

  /// One condition for each stalled disk, and for each disk with a fault that only services write to.
  static func findOthers(for node: ClusterNode) -> [Condition] {
    node.reportedFaults.disks.filter { !$0.isOwn || $0.state == .stalled }.map { disk in
      let place = disk.directory + (disk.services.isEmpty ? "" : ", written by \(disk.services.abridgedList)")
      let (kind, predicate, next): (String, String, String)
      switch disk.state {
      case .silent:
        kind = "disk-silent"
        predicate = "cannot check the disk of \(place): it does not answer"
        next = "check that mount, and see 'dmesg' on \(node.id)"
      case .stalled:
        kind = "disk-stalled"
        predicate = "has a disk that has finished no write for a minute: \(place)"
        next = "see 'dmesg' on \(node.id), and check the disk or its storage server"
      case .filling:
        kind = "disk-filling"
        predicate = "\(forecast(days: disk.daysUntilFull)): \(place)"
        next = forecastAdvice(on: node.id)
      case .low, .full:
        kind = lowKind
        predicate = "\(lack(isFull: disk.state == .full, ofInodes: disk.lacksInodes)): \(place)"
        next =
          "delete or move files that are not needed in \(disk.paths.abridgedList), or elsewhere on that disk"
          + "\(snapshotNote(for: disk) ?? ""); see 'warren df \(node.id)'"
      }
      var condition = Condition(
        kind, [.full, .stalled].contains(disk.state) ? .critical : .warning, .node(node.id),
        incident: incident(of: disk),
        since: disk.ranOutAt ?? node.meta.updatedAt, summary: "node \(node.id) \(predicate)", nextStep: next)
      condition.nodes = [node.id]
      condition.services = disk.services
      return condition
    }
  }

  /// A disk that fills, becomes nearly full and then full is one incident.
  static func incident(of disk: DiskFault) -> String { "disk \(disk.directory)" }

  private static func lack(isFull: Bool, ofInodes: Bool) -> String {
    (isFull ? "has a full disk" : "has a disk that is nearly full") + (ofInodes ? " (of inodes)" : "")
  }

  /// Advice for a copy-on-write file system, where deleting a file may free nothing. Nil for other file systems.
  private static func snapshotNote(for disk: DiskFault) -> String? {
    let commands = ["btrfs": "btrfs subvolume list -s \(disk.directory)", "zfs": "zfs list -t snapshot -s used"]
    return commands[disk.fileSystem].map { "; a deleted file keeps its space while a snapshot has it ('\($0)')" }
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
  /// Whether a command of Warren frees it, without touching data in use.
  fileprivate var isDisposable: Bool { [.container, .log, .trash, .image].contains(kind) }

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
