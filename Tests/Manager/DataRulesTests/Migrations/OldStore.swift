import ClusterModel
import Testing

@testable import ClusterStore
@testable import ManagerCore
@testable import ManagerTestKit
@testable import Migrations

/// A store with work for every migration.
struct OldStore {
  static let password = "hunter2"

  let view: StoreView
  let sealer: SecretSealer

  init() throws {
    let cluster = try DataCluster(machines: 3, isOld: true)
    try cluster.up(DataFile(DataService("db", .path("/srv/db"), .volume("data"))))
    try cluster.up(DataFile(DataService("db", .path("./data")), stack: "blog"), from: .on(2))
    try cluster.up(DataFile(DataService("db", .path("./files")), stack: "mail"))
    try cluster.up(DataFile(DataService("one", .path("/srv/www"), replicas: 2), stack: nil))
    for name in ["two", "three"] { try cluster.up(DataFile(DataService(name, .volume("common")), stack: nil)) }
    try cluster.finishOldData()
    try cluster.update { transaction in
      // A replica that was scaled down left only its pin.
      var scaled = try #require(transaction.view.service(named: "one"))
      scaled.pins[3] = "n3"
      try transaction.put(scaled)
      var copy = ClusterVolume(id: "copy", name: ClusterVolume.Origin(project: "gone", path: "./logs").name)
      copy.hasData = true
      try transaction.put(copy)
      var stored = try #require(transaction.view.cluster)
      stored.featureLevel = .outdated
      stored.restoration = Cluster.Restoration(from: Timestamp(seconds: 5), at: Timestamp(seconds: 6))
      try transaction.put(stored)
      try Self.addFormerPath(to: &transaction)
      try Self.addClearCredentials(to: &transaction)
    }
    view = cluster.view
    sealer = cluster.sealer
  }

  /// The record of a path as 0.4.0 stored it.
  static func claim(_ path: String, on node: NodeID, stack: String, by users: (service: String, slot: Int)...)
    -> ClusterVolume
  {
    var record = ClusterVolume(id: VolumeID("\(node)\(path)"), path: path, on: node)
    record.keys = nil
    record.lastUsers = users.map { .init(service: $0.service, stack: stack, slot: $0.slot) }
    return record
  }

  /// The `./data` of stack `wiki`, which 0.4.0 has moved from `/old/data` on n1 to `/new/data` on n2.
  private static func addFormerPath(to transaction: inout StoreTransaction) throws {
    func spec(_ path: String, on node: NodeID) -> ServiceSpec {
      StackFixture.service("wiki_db") {
        $0.labels[ServiceSpec.stackLabel] = "wiki"
        $0.task.container.mounts = [Mount(kind: .bind, source: path, target: "/data")]
        $0.task.placement.constraints = ["node.id==\(node)"]
        $0.task.container.options.keepsFiles = true
        $0.task.ports = [PublishedPort(hostPort: 80, containerPort: 80)]
      }
    }
    var service = ClusterService(id: "wiki", spec: spec("/old/data", on: "n1"))
    var deploy = StackDeploy(stack: "wiki", number: 1)
    deploy.services = [service.spec]
    var stack = ClusterStack(name: "wiki")
    stack.deploys = [1]
    service.update(to: spec("/new/data", on: "n2").task, force: false, at: .epoch)
    var former = claim("/old/data", on: "n1", stack: "wiki", by: ("wiki_db", 0))
    former.labels[FormerPaths.label] = "./data"
    var current = claim("/new/data", on: "n2", stack: "wiki", by: ("wiki_db", 0))
    let origin = ClusterVolume.Origin(project: "wiki", path: "./data")
    current.origin = origin
    current.name = origin.name
    try transaction.put(service)
    try transaction.put(deploy)
    try transaction.put(stack)
    try transaction.put(former)
    try transaction.put(current)
  }

  private static func addClearCredentials(to transaction: inout StoreTransaction) throws {
    var volume = ClusterVolume(id: "docs", name: "docs")
    volume.options = VolumeOptions(["type": "cifs", "device": "//nas/docs", "o": "username=ann,password=\(password)"])
    let spec = StackFixture.service("s").task
    var task = ClusterTask(id: "reader", serviceID: "s", serviceName: "s", slot: 1, revision: 1, spec: spec)
    task.volumes = [VolumeBinding(volume, at: "/docs", pins: false)]
    try transaction.put(volume)
    try transaction.put(task)
  }
}

extension StoreView {
  /// The store after a leader has run the migrations, and the number of its writes.
  /// - Parameter limit: the number of writes after which the leader is killed.
  func migrated(by sealer: SecretSealer, limit: Int = .max) throws -> (view: StoreView, writes: Int) {
    var view = self
    var writes = 0
    while let migration = Migrations.next(in: view) {
      for step in migration.steps(in: view, sealer: sealer) {
        if writes == limit { return (view, writes) }
        if try view.commit(step.apply) { writes += 1 }
      }
    }
    return (view, writes)
  }

  /// - Returns: whether anything was written.
  @discardableResult
  mutating func commit(_ body: (inout StoreTransaction) throws -> Void) throws -> Bool {
    var transaction = StoreTransaction(base: self)
    try body(&transaction)
    let command = transaction.command(at: .epoch)
    if command.changes.isEmpty { return false }
    _ = try apply(command, index: index + 1)
    return true
  }

  /// The objects that migrations write, without what differs from run to run: versions, random ids and ciphertext.
  var migratedObjects: Set<AnyHashable> {
    func plain<Object: StoreObject>(_ table: StoreTable<Object>, _ change: (inout Object) -> Void = { _ in })
      -> [AnyHashable]
    {
      table.map { stored in
        var object = stored
        object.meta = Meta()
        change(&object)
        return object
      }
    }
    let place = { (id: VolumeID) in volume(id)?.placeText ?? "" }
    let records = plain(volumes) { record in
      record.options.sealed = record.options.sealed.isEmpty ? [] : [1]
      record.dataID = record.isPath ? "" : record.dataID
      record.id = VolumeID(place(record.id))
    }
    let bound = plain(tasks) { task in
      for (index, binding) in task.paths.enumerated() {
        task.paths[index].volumeID = VolumeID(place(binding.volumeID))
        task.paths[index].dataID = "\(volume(binding.volumeID)?.dataID == binding.dataID)"
      }
    }
    return Set([records, bound, plain(clusterTable), plain(services), plain(stacks), plain(stackDeploys)].joined())
  }
}
