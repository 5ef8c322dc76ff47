import ClusterModel
import Testing

@testable import Conditions
@testable import ManagerTestKit

@Suite struct VersionConditionTests {
  @Test func anOutdatedNodeIsAConditionUntilItIsUpgraded() throws {
    var site = try AlertSite()
    try site.change(node: "n1") { $0.description.featureLevel = .previous }
    #expect(site.kinds.isEmpty)
    try site.change(node: "n1") {
      $0.roles = [.worker]
      $0.memberID = 0
      $0.description.featureLevel = .outdated
    }
    #expect(site.kinds == ["node-outdated"] && site.conditions.first?.nodes == ["n1"])
    try site.change(node: "n1") { $0.roles = [.manager, .worker] }
    #expect(site.kinds == ["manager-outdated"] && site.conditions.first?.nodes == ["n1"])
    try site.change(node: "n1") { $0.description.featureLevel = .current }
    #expect(site.kinds.isEmpty)
  }
}
