import ClusterModel
import ClusterSecurity
import Foundation
import Testing
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import ManagerCore
@testable import Orchestration
@testable import Stacks

/// Deploys stacks on a simulated cluster, in virtual time. A task whose image ends in `-broken` fails.
struct StackFixture {
  /// What a Compose file declares.
  struct File {
    var name = "shop"
    var services: [ServiceSpec] = []
    var networks: [String] = []
    var volumes: [String] = []
    var secrets: [String: String] = [:]
    var externals: [ObjectName] = []
  }

  var cluster = SimulatedCluster(seed: 1)
  /// The images of all tasks that were ever started.
  private(set) var started: [String] = []
  var connected: Set<NodeID> = ["n1"]
  /// The nodes whose tasks start and stop.
  private var workers: [NodeID] = []
  let sealer = SecretSealer { [keys = SealingKeyring()] in keys }

  var view: StoreView { cluster.view }

  init() throws {
    try addWorker("n1")
  }

  mutating func addWorker(_ id: NodeID) throws {
    workers.append(id)
    connected.insert(id)
    try cluster.addNode(id)
    try cluster.update { [key = UInt8(workers.count)] transaction in
      if transaction.view.cluster == nil { try transaction.put(Cluster(id: "c")) }
      var node = try #require(transaction.view.node(id))
      node.description.underlay = Underlay(publicKey: [key])
      try transaction.put(node)
      try AddressRules.admitNodesToNetwork(in: &transaction)
    }
  }

  static func service(_ name: String, image: String = "app:1", _ change: (inout ServiceSpec) -> Void = { _ in })
    -> ServiceSpec
  {
    var spec = ServiceSpec(name: name, task: TaskSpec(container: ContainerSpec(image: image)))
    spec.update.monitor = .zero
    spec.rollback.monitor = .zero
    change(&spec)
    return spec
  }

  static func uses(secret: String) -> (inout ServiceSpec) -> Void {
    { $0.task.container.secrets = [SecretReference(name: secret, target: "/run/secrets/key", mode: 0o444)] }
  }

  /// A database with a network, a volume and a secret.
  static func database(secret: String = "one") -> File {
    let db = service("db") {
      uses(secret: "key")(&$0)
      $0.task.networks = [NetworkAttachment(name: "back")]
      $0.task.container.mounts = [Mount(kind: .volume, source: "data", target: "/data")]
    }
    return File(services: [db], networks: ["back"], volumes: ["data"], secrets: ["key": secret])
  }

  func request(_ file: File, prunes: Bool = false) -> Warren_V1_ApplyServicesRequest {
    Self.request(file, prunes: prunes, in: view)
  }

  static func request(_ file: File, prunes: Bool, in view: StoreView) -> Warren_V1_ApplyServicesRequest {
    let labels = [ServiceSpec.stackLabel: file.name]
    var request = Warren_V1_ApplyServicesRequest()
    request.stack = file.name
    request.pruneStack = prunes ? file.name : ""
    for var spec in file.services {
      spec.labels = labels
      var change = Warren_V1_ServiceChange()
      change.spec = spec.wire
      change.version = view.service(named: spec.name)?.meta.version ?? 0
      change.position = "compose.yaml:\(request.changes.count + 1):1"
      request.changes.append(change)
    }
    request.networks = file.networks.map { ClusterNetwork(id: "", name: $0).wire }
    request.volumes = file.volumes.map { ClusterVolume(id: "", name: $0).wire }
    for index in request.networks.indices { request.networks[index].labels = labels }
    for index in request.volumes.indices { request.volumes[index].labels = labels }
    for (name, value) in file.secrets {
      var secret = Warren_V1_CreateSecretRequest()
      secret.name = name
      secret.labels = labels
      secret.data = Data(value.utf8)
      request.secrets.append(secret)
    }
    for external in file.externals {
      var wire = Warren_V1_ExternalObject()
      wire.kind = external.wire.kind
      wire.name = external.name
      request.externals.append(wire)
    }
    return request
  }

  /// Commits the deploy without running the control loops.
  @discardableResult
  mutating func commit(_ request: Warren_V1_ApplyServicesRequest) throws -> Deploy.Outcome {
    let context = Deploy.Context(sealer: sealer, now: cluster.now)
    let deploy = try Deploy(request) { .random() }.decided(in: view)
    return try cluster.update { try deploy.apply(to: &$0, context) }
  }

  @discardableResult
  mutating func deploy(_ file: File, prunes: Bool = false) throws -> Deploy.Outcome {
    let outcome = try commit(request(file, prunes: prunes))
    try settle()
    return outcome
  }

  mutating func rollBack(to number: UInt64? = nil) throws {
    let deploy = try Deploy(rollingBack: "shop", to: number, in: view, sealer: sealer) { .random() }
    let context = Deploy.Context(sealer: sealer, now: cluster.now)
    try cluster.update { _ = try deploy.apply(to: &$0, context) }
    try settle()
  }

  @discardableResult
  mutating func delete(_ name: String = "shop", withVolumes: Bool = false) throws -> ClusterOperation {
    let id = try cluster.update { try $0.startDeletion(ofStack: name, withVolumes: withVolumes) }
    try settle()
    return try #require(view.operation(id))
  }

  /// Changes a service as `service update` does.
  mutating func update(_ name: String, force: Bool = false, _ change: (inout ServiceSpec) -> Void = { _ in }) throws {
    let old = try service(name)
    var spec = old.spec
    change(&spec)
    var request = Warren_V1_UpdateServiceRequest()
    request.spec = spec.wire
    request.force = force
    let now = cluster.now
    try cluster.update { transaction in
      let new = try ServiceUpdate(request).apply(to: old, in: &transaction, now: now)
      try transaction.put(new)
      try AwaitedJobs.followUpdate(ofJob: old, to: new, in: &transaction)
    }
    try settle()
  }

  mutating func rollBackService(_ name: String) throws {
    var service = try service(name)
    try service.rollBack(to: nil, at: cluster.now)
    try cluster.update { try $0.put(service) }
    try settle()
  }

  /// Runs the control loops, the worker, the adoption and the operations until nothing changes, under a new leader at
  /// each step.
  mutating func settle() throws {
    for _ in 0..<200 {
      let before = view.index
      try cluster.advance(.seconds(1))
      try cluster.work()
      try runWorker()
      try cluster.work()
      for name in StackAdoption.outdatedStacks(in: view) {
        try cluster.update { try StackRecords.syncStack(name, in: &$0) }
      }
      try runOperations()
      if view.index == before { return }
      try cluster.work()
      cluster.loseLeader()
    }
    Issue.record("the cluster does not come to rest")
  }

  mutating func runOperations() throws {
    for operation in view.operations where !operation.isFinished {
      let cleanup = StackCleanup(id: operation.id, isConnected: connected.contains) { [cluster] in cluster.now }
      guard try cluster.update({ try cleanup.advance(in: &$0) }) == .done else { continue }
      try cluster.update { _ = try $0.finish(operation.id, error: nil) }
    }
  }

  private mutating func runWorker() throws {
    for task in workers.flatMap(view.tasks(onNode:)) where task.isPlaced && !task.status.state.isTerminal {
      var status = TaskStatus(state: .shutdown, since: cluster.now)
      if task.desiredState == .running {
        if task.status.state == .running { continue }
        let image = task.spec.container.image
        started.append(image)
        status.hasMountedVolumes = true
        status.isStandby = task.isStandby
        status.state = image.hasSuffix("-broken") ? .failed : task.spec.restart.condition == .any ? .running : .complete
      }
      try cluster.report(task, status, from: try #require(task.nodeID))
    }
  }

  func service(_ name: String) throws -> ClusterService { try #require(view.service(named: name)) }

  func runningTasks(of name: String) throws -> [ClusterTask] {
    view.tasks(ofService: try service(name).id).filter { $0.desiredState == .running }
  }

  func runningImages(of name: String) throws -> Set<String> {
    Set(try runningTasks(of: name).map(\.spec.container.image))
  }

  /// The value of the secret that the service's running task has.
  func secret(of name: String) throws -> String {
    let reference = try #require(try runningTasks(of: name).first?.spec.container.secrets.first)
    return String(decoding: try sealer.open(reference.valueID, in: view).data ?? [], as: UTF8.self)
  }

  func stack(_ name: String = "shop") throws -> ClusterStack { try view.findStack(name) }
}

extension [Finding] {
  /// Each finding as its kind and object, such as `deleted network back`, sorted.
  var summary: [String] { map { "\($0.kind) \($0.object)" }.sorted() }
}
