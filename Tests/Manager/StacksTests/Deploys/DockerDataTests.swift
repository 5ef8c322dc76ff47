import ClusterModel
import ClusterStore
import Testing
import WarrenAPI
import WarrenProto

@testable import DataRules
@testable import ManagerCore
@testable import ManagerTestKit
@testable import Stacks

/// Deploys that create volumes beside Docker's data.
@Suite struct DockerDataTests {
  private var fixture: StackFixture
  private var file = StackFixture.database()
  private var survey = DataSurvey()

  init() throws { fixture = try StackFixture() }

  private mutating func report(
    on node: NodeID, _ volume: String? = "data", _ edit: (inout NodeData.Docker) -> Void = { _ in }
  ) {
    var usage = NodeData.PathUsage()
    usage.bytes = 4096
    var docker = NodeData.Docker()
    docker.isInSwarm = true
    if let volume { docker.volumes[volume] = .init(path: "/docker/volumes/\(volume)/_data", usage: usage) }
    edit(&docker)
    survey.nodes[node, default: NodeData()].docker = docker
  }

  @discardableResult
  private mutating func deploy(
    byAdministrator: Bool = true, _ edit: (inout Warren_V1_ApplyServicesRequest) -> Void = { _ in }
  ) throws -> [Finding] {
    var request = fixture.request(file)
    request.intent.services = request.changes
    request.changes = []
    request.intent.guardDocker = true
    edit(&request)
    var deploy = try Deploy(request) { .random() }.decided(in: fixture.view)
    deploy.isByAdministrator = byAdministrator
    let context = Deploy.Context(
      sealer: fixture.sealer, now: fixture.cluster.now, survey: survey, isDryRun: request.dryRun)
    return try fixture.cluster.update { [deploy] in try deploy.apply(to: &$0, context) }.findings
  }

  private mutating func refusal(byAdministrator: Bool = true) throws -> String {
    try #require(throws: WarrenError.self) { try deploy(byAdministrator: byAdministrator) }.message
  }

  @Test mutating func theRefusalHasTheCommandThatCopiesTheVolume() throws {
    report(on: "n2")
    #expect(
      try refusal().contains(
        "ssh n2 sudo tar -C /docker/volumes/data/_data -c . | warren volume import data - --node n2"))
    #expect(fixture.view.volumes.isEmpty)
  }

  @Test mutating func severalCandidatesAreListedOnlyForAnAdministrator() throws {
    report(on: "n2")
    report(on: "n3")
    #expect(try refusal().contains(/node n2 \(4.*modified.*\) or node n3 \(.*--node NODE/))
    #expect(try !refusal(byAdministrator: false).contains("n2"))
  }

  @Test mutating func anExternalVolumeAndOneForEachReplicaAreGuardedToo() throws {
    file.volumes = []
    file.externals = [ObjectName(.volume, "data")]
    report(on: "n2")
    #expect(try refusal().contains("volume data would start empty"))
    file.externals = []
    file.services[0].task.container.mounts[0].source = "data-{{.Task.Slot}}"
    report(on: "n2", "data-1")
    #expect(try refusal().contains("volume data-1 would start empty"))
  }

  @Test mutating func aStackThatSwarmRunsIsRefusedWithoutAVolume() throws {
    report(on: "n2", nil) { $0.swarmStacks = ["shop"] }
    #expect(try refusal().contains("warren takeover --swarm shop -c FILE"))
  }

  @Test mutating func aClientThatDoesNotAskForTheGuardGetsAWarningOfAKindThatItKnows() throws {
    report(on: "n2")
    let findings = try deploy { $0.intent.guardDocker = false }
    #expect(findings.contains { $0.kind == .dataLeftBehind && $0.text.contains("Docker has its data") })
    #expect(try !deploy().contains { $0.text.contains("Docker") })
  }

  @Test mutating func aDeployOfOnlyAServiceWithoutVolumesDoesNotEndTheGuard() throws {
    file.services.append(StackFixture.service("web"))
    try deploy { $0.intent.scope.names = ["web"] }
    report(on: "n2")
    #expect(try refusal().contains("volume data would start empty"))
  }

  @Test mutating func aVolumeThatALaterDeployAddsIsGuarded() throws {
    try deploy()
    file.volumes.append("more")
    file.services[0].task.container.mounts.append(Mount(kind: .volume, source: "more", target: "/more"))
    report(on: "n2", "more")
    #expect(try refusal().contains("volume more would start empty"))
  }

  @Test mutating func aVolumeOutsideTheScopeDoesNotStopALaterDeploy() throws {
    file.services.append(StackFixture.service("web"))
    try deploy { $0.intent.scope.names = ["web"] }
    report(on: "n2")
    try deploy { $0.intent.scope.names = ["web"] }
  }

  @Test mutating func aDryRunReportsTheRefusal() throws {
    report(on: "n2")
    #expect(try deploy { $0.dryRun = true }.contains { $0.kind == .leftInDocker })
  }

  @Test mutating func aTakeoverThatAnyNodeHasRecordedEndsTheGuard() throws {
    report(on: "n2")
    report(on: "n1", nil) { $0.takenStacks = ["shop"] }
    #expect(try !deploy().contains { $0.text.contains("Docker") })
  }

  @Test mutating func aNodeThatDoesNotAnswerIsARefusalOnlyBesideSwarm() throws {
    report(on: "n1", nil)
    survey.silent = ["n2"]
    #expect(try refusal().hasPrefix("n2 did not answer"))
    report(on: "n1", nil) { $0.isInSwarm = false }
    try deploy()
  }
}
