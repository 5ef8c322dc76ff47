import ClusterModel
import ClusterStore
import Testing
import WarrenAPI
import WarrenProto

@testable import ManagerCore
@testable import ManagerTestKit
@testable import Stacks

/// What a deploy records of its git checkout, and when a follower may deploy.
@Suite struct StackSourceTests {
  private var fixture: StackFixture
  private var file = StackFixture.File(services: [StackFixture.service("web"), StackFixture.service("db")])
  private var source: StackSource? { fixture.view.stack("shop")?.source }
  private var summary: Warren_V1_StackSummary? { Followers.list(for: nil, in: fixture.view).stacks.first }

  init() throws {
    fixture = try StackFixture()
    try deploy(at: "a1")
  }

  private mutating func deploy(
    at commit: String, byAdministrator: Bool = true, _ edit: (inout Warren_V1_ApplyServicesRequest) -> Void = { _ in }
  ) throws {
    var request = fixture.request(file)
    request.intent.services = request.changes
    request.changes = []
    request.localNodeID = "n1"
    request.intent.commit = commit
    request.intent.source = StackSource(node: "n1", checkout: "/srv/apps", directory: "/srv/apps/shop").wire
    request.intent.source.commit = commit
    edit(&request)
    var deploy = try Deploy(request) { .random() }.decided(in: fixture.view)
    deploy.isByAdministrator = byAdministrator
    let context = Deploy.Context(sealer: fixture.sealer, now: fixture.cluster.now)
    try fixture.cluster.update { [deploy] in _ = try deploy.apply(to: &$0, context) }
    try fixture.settle()
  }

  private mutating func report(_ commit: String, from: String) throws {
    let result = Warren_V1_FollowReport.Result.with { ($0.stack, $0.from, $0.commit) = ("shop", from, commit) }
    let now = fixture.cluster.now
    try fixture.cluster.update { try Followers.record(result, now: now, in: &$0) }
  }

  @Test mutating func onlyAnAdministratorsDeployOfAllServicesOnANodeChangesTheSource() throws {
    try deploy(at: "b2", byAdministrator: false)
    try deploy(at: "b2") { $0.intent.scope.names = ["web"] }
    try deploy(at: "b2") { $0.localNodeID = "" }
    #expect(source?.commit == "a1")
    try deploy(at: "b2")
    #expect(source?.commit == "b2")
    try deploy(at: "") { $0.intent.clearSource() }
    #expect(source == nil)
  }

  @Test mutating func aFollowersDeployIsUnfinishedUntilItsResultIsRecorded() throws {
    try deploy(at: "b2") {
      $0.intent.follows = true
      $0.intent.services[0].recreate = true
    }
    #expect(source?.commit == "a1" && source?.isUnfinished == true)
    #expect(summary?.commit == "b2")
    try report("b2", from: "a1")
    #expect(source?.commit == "b2" && source?.isUnfinished == false)
  }

  @Test mutating func aResultThatADeployByHandHasOvertakenIsDropped() throws {
    try deploy(at: "c3")
    try report("b2", from: "a1")
    #expect(source?.commit == "c3")
  }

  @Test mutating func aRollbackRefusesTheFollowerUntilADeployByHand() throws {
    file.services[0].task.container.image = "app:2"
    try deploy(at: "b2")
    try fixture.rollBack()
    #expect(summary?.hold == "rolled back" && summary?.commit == "a1")
    let refusal = #expect(throws: WarrenError.self) { try deploy(at: "c3") { $0.intent.follows = true } }
    #expect(refusal?.code == .conflict)
    try deploy(at: "c3")
    #expect(summary?.hold == "")
  }

  @Test mutating func aStoppedServiceRefusesTheFollower() throws {
    let (service, now) = (try fixture.service("db"), fixture.cluster.now)
    try fixture.cluster.update { try ControlRules.control(service, .stop, grace: nil, now: now, in: &$0) }
    #expect(throws: WarrenError.self) { try deploy(at: "b2") { $0.intent.follows = true } }
    #expect(try fixture.service("db").control.isStopped)
  }

  @Test mutating func aFollowerNeedsConsentToTakeDataFromAServiceThatStays() throws {
    file.volumes = ["old", "new"]
    file.services[1].task.container.mounts = [Mount(kind: .volume, source: "old", target: "/data")]
    try deploy(at: "b2")
    file.services[1].task.container.mounts[0].source = "new"
    let follow = { (request: inout Warren_V1_ApplyServicesRequest) in
      request.intent.follows = true
    }
    let refusal = #expect(throws: WarrenError.self) { try deploy(at: "c3", follow) }
    #expect(refusal?.reason == .needsConsent)
    try deploy(at: "c3") {
      follow(&$0)
      $0.intent.mayLeaveData = true
    }
  }

  @Test mutating func aFollowedStackThatIsDeployedFromOtherFilesIsListedAsSkipped() throws {
    let request = Warren_V1_FollowCheckoutRequest.with {
      ($0.nodeID, $0.checkout, $0.report) = ("n1", "/srv/apps", .init())
    }
    try fixture.cluster.update { [now = fixture.cluster.now] in try Followers.apply(request, now: now, in: &$0) }
    var skipped: [String] { Followers.skipped(in: fixture.view).map(\.follow) }
    try deploy(at: "") { $0.intent.clearSource() }
    #expect(skipped == ["skipped: deployed from other files"])
    try deploy(at: "b2") { $0.intent.source.checkout = "/home/clone" }
    #expect(skipped == ["skipped: deployed from other files"])
    try deploy(at: "b2")
    #expect(skipped.isEmpty)
  }

  @Test mutating func onlyItsTakeoverOrAnAdministratorsOverrideMakesTheFirstDeployOfAStack() throws {
    try fixture.cluster.update { transaction in
      var node = try #require(transaction.view.node("n1"))
      node.faults = NodeFaults()
      node.faults?.unfinishedTakeovers = ["shop", "blog", "wiki"]
      try transaction.put(node)
    }
    try deploy(at: "b2") { $0.localNodeID = "" }
    file = StackFixture.File(name: "blog", services: [StackFixture.service("posts")])
    #expect(throws: WarrenError.self) { try deploy(at: "b2") { $0.localNodeID = "" } }
    #expect(throws: WarrenError.self) { try deploy(at: "b2", byAdministrator: false) { $0.intent.ignoreDocker = true } }
    try deploy(at: "b2")
    file = StackFixture.File(name: "wiki", services: [StackFixture.service("pages")])
    try deploy(at: "b2") { ($0.localNodeID, $0.intent.ignoreDocker) = ("", true) }
  }

  @Test mutating func passesThatFindNothingSeldomWrite() throws {
    let request = Warren_V1_FollowCheckoutRequest.with { ($0.nodeID, $0.checkout, $0.report) = ("n1", "/srv", .init()) }
    let start = fixture.cluster.now
    var versions: Set<UInt64?> = []
    for minutes in stride(from: 0, to: 60, by: 5) {
      try fixture.cluster.update { try Followers.apply(request, now: start + .seconds(60 * minutes), in: &$0) }
      versions.insert(fixture.view.node("n1")?.meta.version)
    }
    #expect(versions.count == 4)
  }
}
