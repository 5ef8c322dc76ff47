import ClusterModel
import TestKit
import Testing

@testable import ClusterStore
@testable import ManagerTestKit
@testable import Protection

@Suite struct StandbyStatusTests {
  private let site: StandbySite

  init() throws {
    site = try StandbySite()
    try site.enable()
  }

  private func report(age: Int, problem: String = "") -> ReplicaReport {
    var replica = Replica(epoch: 1, generation: 1)
    replica.dataIDs = ["rows", "wal"]
    replica.age = .seconds(age)
    return ReplicaReport(replica: replica, hasAnswered: true, problem: problem)
  }

  @Test func failingReplicationRaisesOneAlertThatBecomesCriticalAsTheStandbyCopyAges() {
    #expect(site.conditions(report(age: 170)).isEmpty)
    let stages = [70, 200, 1000].flatMap { site.conditions(report(age: $0, problem: "secret.txt")) }
    #expect(stages.map(\.kind) == ["standby-failing", "standby-old", "standby-old"])
    #expect(stages.map(\.severity) == [.warning, .warning, .critical])
    #expect(Set(stages.map(\.id)).count == 1)
    #expect(stages.allSatisfy { $0.detail == "secret.txt" && !$0.summary.contains("secret.txt") })
  }

  @Test func aStandbyCopyOfReplacedDataIsReportedAsMissingOnlyByTheLeader() throws {
    try site.volumes { $0.dataID += "2" }
    site.now = site.now + .seconds(1000)
    #expect(site.conditions(report(age: 1)).map(\.kind) == ["standby-missing"])
    #expect(site.conditions().isEmpty)
  }

  @Test func aConditionIsRaisedIfAStandbySyncFreezesAServiceForOverHalfTheTimeLimit() throws {
    var report = report(age: 5)
    report.frozenFor = .milliseconds(2500)
    #expect(site.conditions(report).isEmpty)
    report.frozenFor = .milliseconds(2600)
    let condition = try #require(site.conditions(report).first)
    #expect(condition.kind == "standby-freeze-long" && condition.summary.hasSuffix("2600ms, and fails at 5s"))
    #expect(condition.nextStep.contains("XFS") && condition.nextStep.hasSuffix("rows --max-freeze 10s"))
  }

  @Test func aSingleNodeClusterReportsTheStandbyAsMissing() throws {
    for node in site.view.nodes where node.id != "n1" { site.view.remove(node) }
    try site.align()
    #expect(site.conditions().map(\.summary) == ["volume rows has no standby: the cluster has no second worker"])
  }

  @Test func theAgeOfAStandbyCopyIsItsLastReportedAgePlusTheTimeSinceTheReport() throws {
    var group = try #require(site.group)
    let clock = ManualClock()
    let monitor = ReplicaMonitor()
    monitor.track([group])
    var status = ReplicaStatus(group: group.id.rawValue)
    status.replica = report(age: 5).replica
    monitor.record([status], from: "n2", asked: Stopwatch(clock))
    clock.advance(by: .seconds(60))
    monitor.record([status], from: "n1", asked: Stopwatch(clock))
    #expect(monitor.reports(of: [group], now: .epoch)[group.id]?.replica?.age == .seconds(65))
    group.standbyNode = "n3"
    #expect(monitor.reports(of: [group], now: .epoch)[group.id]?.replica == nil)
  }
}
