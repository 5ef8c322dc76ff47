import ClusterModel
import Testing
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import DataRules
@testable import Forecast
@testable import ManagerTestKit
@testable import Protection
@testable import Stacks

/// Three workers of 1 GiB, on which stacks are deployed in virtual time.
struct ForecastSite {
  var stacks: StackFixture
  var reports: [StandbyGroupID: ReplicaReport] = [:]

  var view: StoreView { stacks.view }
  var inputs: ForecastInputs { ForecastInputs(view, reports: reports, now: stacks.cluster.now) }

  init(managers: [NodeID] = ["n1", "n2", "n5"]) throws {
    stacks = try StackFixture()
    for id: NodeID in ["n2", "n5"] { try stacks.addWorker(id) }
    for (index, id) in view.nodes.map(\.id).sorted().enumerated() {
      try change(id) { node in
        node.description.resources.memoryBytes = 1 << 30
        guard managers.contains(id) else { return }
        node.roles = [.manager, .worker]
        node.memberID = UInt64(index + 1)
      }
    }
  }

  mutating func change(_ id: NodeID, _ body: (inout ClusterNode) -> Void) throws {
    var node = try #require(view.node(id))
    body(&node)
    try stacks.cluster.update { try $0.put(node) }
  }

  /// Makes the node a worker of a release before the previous one.
  mutating func outdate(_ id: NodeID) throws {
    try change(id) { node in
      node.roles = [.worker]
      node.memberID = 0
      node.description.featureLevel = .outdated
    }
  }

  mutating func deploy(_ services: ServiceSpec...) throws {
    let volumes = services.flatMap(\.task.namedVolumes).map(\.source)
    try stacks.deploy(.init(services: services, volumes: volumes))
  }

  /// Deploys a service whose path `/nfs/db` all workers share.
  /// - Parameter server: the worker that has the files on its own disk, if any.
  mutating func deployOnShare(_ service: ServiceSpec, server: NodeID? = nil) throws {
    var proof = PathProof(mounts: [:])
    for id in view.nodes.map(\.id) {
      proof.mounts[id] = id == server ? NodeMount(point: "/") : NodeMount(point: "/nfs", type: "nfs4", source: "nas:/")
    }
    proof.add(Set(proof.mounts.keys))
    var survey = DataSurvey()
    survey.proofs["/nfs/db"] = proof
    let context = Deploy.Context(sealer: stacks.sealer, now: stacks.cluster.now, survey: survey)
    let deploy = try Deploy(stacks.request(.init(services: [service]))) { .random() }.decided(in: view)
    try stacks.cluster.update { _ = try deploy.apply(to: &$0, context) }
    try stacks.settle()
  }

  static func database(_ failover: StandbyPolicy.Failover? = nil, megabytes: Int64 = 0) -> ServiceSpec {
    StackFixture.service("db") {
      $0.task.container.mounts = [Mount(kind: .volume, source: "rows", target: "/d")]
      $0.task.reservations.memoryBytes = megabytes << 20
      guard let failover else { return }
      var policy = StandbyPolicy()
      policy.failover = failover
      $0.standbys["/d"] = policy
    }
  }

  static func web(_ replicas: Int = 1, _ change: (inout ServiceSpec) -> Void = { _ in }) -> ServiceSpec {
    StackFixture.service("web") {
      $0.mode = .replicated(replicas: replicas)
      change(&$0)
    }
  }

  /// Gives the volume its standby, with a copy of this age.
  @discardableResult
  mutating func copyStandby(age: Duration = .seconds(5)) throws -> StandbyGroup {
    try stacks.cluster.advance(.seconds(30))
    let planner = StandbyPlanner(now: stacks.cluster.now) { _ in [1] }
    try stacks.cluster.update { try planner.align(&$0) }
    let group = try #require(view.standbyGroups.first)
    var replica = Replica(epoch: group.epoch, generation: group.generation)
    replica.isFenced = true
    replica.dataIDs = Set(group.members.values)
    replica.age = age
    reports[group.id] = ReplicaReport(replica: replica)
    return group
  }

  func home(of service: String) throws -> NodeID { try #require(try stacks.runningTasks(of: service).first?.nodeID) }

  /// - Parameter node: nil for the node of the service's task.
  func effect(on name: String, ofLosing node: NodeID? = nil, isDrain: Bool = false) throws -> Warren_V1_LossEffect {
    let node = try (node ?? home(of: name)).rawValue
    let loss = try LossForecast.loss(of: node, isDrain: isDrain, inputs)
    let harm = try LossForecast.loss(of: node, isDrain: isDrain, onlyHarm: true, inputs)
    #expect(harm.effects.map(\.name) == loss.effects.filter { $0.outcome >= .startsEmpty }.map(\.name))
    return try #require(loss.effects.first { $0.name == name })
  }
}

extension Warren_V1_LossEffect {
  var summary: String { cause.isEmpty ? verdict : "\(verdict): \(cause)" }
}
