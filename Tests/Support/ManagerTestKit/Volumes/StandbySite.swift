import ClusterModel
import ClusterSecurity
import SwiftProtobuf
import Testing
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import Conditions
@testable import DataRules
@testable import ManagerCore
@testable import Protection

/// The store of three managers that are also workers. The service `db` writes to `rows` and `wal` on n1.
final class StandbySite {
  var view = StoreView()
  var now = Timestamp.epoch
  let sealer = SecretSealer { [keys = SealingKeyring()] in keys }

  init() throws {
    view.set(Cluster(id: "c"))
    for number in 1...3 {
      var node = ClusterNode(id: NodeID("n\(number)"), roles: [.manager, .worker], description: .init(hostname: "h"))
      node.state = .ready
      node.blocks = [try IPv4Subnet("10.0.\(number).0/24")]
      view.set(node)
    }
    try deploy("db", ["rows", "wal"])
  }

  var group: StandbyGroup? { view.standbyGroup(of: "rows") }

  /// Deploys a service in a stack of the same name, with each volume mounted at `/NAME`.
  /// - Returns: the warnings.
  @discardableResult
  func deploy(
    _ name: String = "db", _ volumes: [String] = ["rows", "wal"], _ change: (inout ServiceSpec) -> Void = { _ in }
  ) throws -> String {
    var spec = ServiceSpec(name: name, task: TaskSpec(container: ContainerSpec(image: "app")))
    spec.labels[ServiceSpec.stackLabel] = name
    for id in volumes {
      var volume = view.volume(VolumeID(id)) ?? ClusterVolume(id: VolumeID(id), name: id)
      volume.nodeID = volume.nodeID ?? "n1"
      volume.hasData = true
      volume.lastUsers.append(.init(service: name, stack: name))
      view.set(volume)
      spec.task.container.mounts.append(Mount(kind: .volume, source: id, target: "/\(id)"))
    }
    change(&spec)
    var task = ClusterTask(
      id: TaskID("\(name).1"), serviceID: ServiceID(name), serviceName: name, slot: 1, revision: 1, spec: spec.task)
    task.status.state = .running
    task.status.health = TaskHealth(state: .healthy, isReady: true)
    if view.task(task.id) == nil { view.set(task) }
    let findings = try update {
      try $0.put(ClusterService(id: ServiceID(name), spec: spec))
      return try StandbyReview.apply(to: [ServiceID(name)], in: &$0)
    }
    try align()
    return findings.map(\.text).joined(separator: "\n")
  }

  /// - Returns: the warnings.
  @discardableResult
  func enable(_ name: String = "rows", _ change: (inout Warren_V1_StandbyPolicy) -> Void = { _ in }) throws -> String {
    try update { try StandbyPolicies.setStandby(.with(change), of: name, sealer: sealer, now: now, in: &$0) }.map(
      \.text
    ).joined()
  }

  func align(silent: Set<NodeID> = []) throws {
    try update { try StandbyPlanner(now: now, silent: silent, newKey: sealer.newStandbyKey).align(&$0) }
  }

  func node(_ id: NodeID, _ change: (inout ClusterNode) -> Void) throws {
    var node = try #require(view.node(id))
    change(&node)
    node.meta.updatedAt = now
    view.set(node)
    try align()
  }

  /// Changes all volumes at once.
  func volumes(_ change: (inout ClusterVolume) -> Void) throws {
    for var volume in view.volumes {
      change(&volume)
      view.set(volume)
    }
    try align()
  }

  /// - Parameter report: the replica's report, which only a leader has; nil simulates a follower.
  func conditions(_ report: ReplicaReport? = nil) -> [Condition] {
    var inputs = ConditionInputs(view: view, now: now)
    inputs.raft.isLeader = report != nil
    if let group { inputs.replicas[group.id] = report }
    return StandbyConditions.find(inputs)
  }

  @discardableResult
  func update<Result>(_ body: (inout StoreTransaction) throws -> Result) throws -> Result {
    var transaction = StoreTransaction(base: view)
    let result = try body(&transaction)
    view = transaction.view
    return result
  }

  func refuses(_ text: String, at place: SourceLocation = #_sourceLocation, _ body: () throws -> Void) {
    let error = #expect(throws: WarrenError.self, sourceLocation: place) { try body() }
    #expect(error?.message.contains(text) == true, sourceLocation: place)
  }
}
