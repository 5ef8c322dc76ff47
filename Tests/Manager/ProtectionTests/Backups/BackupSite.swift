import ClusterModel

@testable import ClusterStore
@testable import ManagerTestKit
@testable import Protection

/// A store with the stack `shop` on n1, and one backup destination.
struct BackupSite {
  var view = StoreView()
  var destination = BackupDestination(id: "d", name: "nightly", repository: "/b")
  var snapshots: [BackupSnapshot] = []

  init() {
    view.set(Cluster(id: "c"))
    for id in ["n1", "n2"] { view.set(PlanFixture.node(NodeID(id))) }
    destination.meta.createdAt = Self.day(0)
    view.set(destination)
  }

  static func day(_ count: Double) -> Timestamp { Timestamp(seconds: 1_000_000_000) + .seconds(count * 86_400) }

  mutating func update(_ body: (inout StoreTransaction) throws -> Void) throws {
    var transaction = StoreTransaction(base: view)
    try body(&transaction)
    try BackupRecords.alignBackups(in: &transaction)
    _ = try view.apply(transaction.command(at: Self.day(0)), index: view.index + 1)
  }

  /// - Parameter mounts: `SOURCE:TARGET` or `SOURCE:TARGET:ro`. A source is a volume or a path.
  mutating func run(_ key: String, _ mounts: [String] = [], _ change: (inout ServiceSpec) -> Void = { _ in }) {
    var spec = ServiceSpec(name: "shop_\(key)", task: TaskSpec(container: ContainerSpec(image: key)))
    spec.labels[ServiceSpec.stackLabel] = "shop"
    var bindings: [VolumeBinding] = []
    for parts in mounts.map({ $0.split(separator: ":").map(String.init) }) {
      let isPath = parts[0].hasPrefix("/")
      let mount = Mount(kind: isPath ? .bind : .volume, source: parts[0], target: parts[1], readOnly: parts.count > 2)
      spec.task.container.mounts.append(mount)
      guard !mount.readOnly, !isPath || mount.dataPath != nil else { continue }
      var record = view.volume(VolumeID(parts[0])) ?? ClusterVolume(id: VolumeID(parts[0]), name: parts[0])
      record.path = isPath ? parts[0] : ""
      record.keys = isPath ? [.path(parts[0], ofStack: "shop"): .epoch] : nil
      record.nodeID = "n1"
      record.hasData = true
      record.lastUsers.append(.init(service: spec.name, stack: "shop"))
      view.set(record)
      bindings.append(VolumeBinding(record, at: mount.target, pins: true))
    }
    change(&spec)
    var task = ClusterTask(
      id: TaskID(key), serviceID: ServiceID(key), serviceName: spec.name, slot: 1, revision: 1, spec: spec.task)
    task.nodeID = "n1"
    task.volumes = bindings.filter(\.path.isEmpty)
    task.paths = bindings.filter { !$0.path.isEmpty }
    view.set(ClusterService(id: ServiceID(key), spec: spec))
    view.set(task)
  }

  mutating func outdate(_ id: NodeID) {
    var node = PlanFixture.node(id)
    node.description.featureLevel = .outdated
    view.set(node)
  }

  var listing: RestoreSources.Listing { .init(snapshots: snapshots, read: [destination.id]) }

  /// Stores that the snapshot of this day is the volume's last good one.
  mutating func recordSuccess(_ id: VolumeID, day: Double) {
    var record = view.backupRecord(id.rawValue, at: destination.id)
    record.succeed(at: Self.day(day))
    record.snapshotID = "\(day)"
    view.set(record)
  }

  /// Adds a snapshot of the record as it is now. The snapshot's id is its day.
  mutating func save(_ id: VolumeID, day: Double, _ change: (inout BackupSnapshot) -> Void = { _ in }) {
    let record = view.volume(id)
    var snapshot = BackupSnapshot(name: record?.backupName ?? "", kind: .copy, cluster: "c", time: Self.day(day))
    snapshot.id = "\(day)"
    snapshot.volume = record
    snapshot.stack = "shop"
    snapshot.epochStart = record?.epochStart ?? .epoch
    change(&snapshot)
    snapshots.append(snapshot)
  }
}
