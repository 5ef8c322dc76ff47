import ClusterModel
import Testing

@testable import Conditions
@testable import ManagerTestKit

/// The conditions for a helper process that is down, and for a limit that a kernel cannot enforce.
@Suite struct HelperConditionTests {
  private var site: AlertSite

  init() throws {
    site = try AlertSite()
    try site.deploy()
  }

  @Test mutating func onlyALogDriverThatStaysDeadIsACondition() throws {
    try site.report { $0.warnings = [TaskStatus.restartedLogDriverWarning] }
    #expect(site.kinds.isEmpty)
    try site.report { $0.warnings = [TaskStatus.noLogDriverWarning] }
    #expect(site.kinds == ["log-driver-down"])
    #expect(site.conditions.first?.nextStep == "warren service restart web")
  }

  @Test mutating func aRefusedWriteToTheDockerAPIIsACondition() throws {
    try site.report { $0.warnings = [TaskStatus.refusedWriteWarning] }
    #expect(site.kinds == ["docker-write-refused"])
  }

  @Test mutating func helpersThatCannotStartAreOneConditionOfTheirNode() throws {
    var faults = NodeFaults()
    faults.failedHelpers = ["DNS resolver", "IPv6 relay"]
    try site.change(node: "n1") { $0.faults = faults }
    #expect(site.conditions.map(\.summary) == ["node n1 cannot start its DNS resolver and its IPv6 relay"])
  }

  @Test mutating func unenforcedLimitsAreOneConditionOfTheirNodeWithTheCure() throws {
    try site.deploy("db")
    try site.deploy("cache")
    for name in ["web", "db"] { try site.report(name) { $0.warnings = [ResourceControl.memory.warning] } }
    try site.report("cache") { $0.warnings = ["the read-only Docker API refused a request"] }
    try site.pass(600)
    #expect(site.conditions.map(\.summary) == ["node n1 cannot enforce the memory limits of db, web"])
    #expect(site.conditions.first?.nextStep.contains("cgroup_enable=memory") == true)
    for name in ["web", "db"] { try site.report(name) { $0.warnings = [] } }
    try site.pass(600)
    #expect(site.messages == ["+limit-not-enforced", "-limit-not-enforced"])
  }
}
