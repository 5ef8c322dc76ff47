import ClusterModel
import ClusterStore
import Testing

@testable import Conditions
@testable import ManagerTestKit

@Suite struct FollowConditionTests {
  private var site: AlertSite

  init() throws {
    site = try AlertSite()
    try site.deploy { $0.labels[ServiceSpec.stackLabel] = "shop" }
    var follower = Follower(checkout: "/srv/apps", lastPassAt: site.cluster.now)
    follower.interval = .seconds(300)
    try site.change(node: "n1") { $0.followers = [follower] }
  }

  private mutating func fail(_ kind: FollowFailure.Kind) throws {
    var failure = FollowFailure(kind, commit: "b2", reason: "PRIVATE")
    failure.subject = "Raise the tag"
    failure.since = site.cluster.now
    var stack = site.cluster.view.stack("shop") ?? ClusterStack(name: "shop")
    stack.source = StackSource(node: "n1", checkout: "/srv/apps", directory: "/srv/apps/shop")
    stack.source?.failure = failure
    try site.cluster.update { [stack] in try $0.put(stack) }
  }

  @Test mutating func aFollowerThatMakesNoPassesIsReportedOnlyIfItHasATimer() throws {
    try site.pass(4400)
    #expect(site.kinds.isEmpty)
    try site.pass(200)
    #expect(site.kinds == ["follow-stopped"])
    try site.change(node: "n1") { $0.followers[0].interval = nil }
    #expect(site.kinds.isEmpty)
  }

  @Test mutating func aFailedDeployHasItsCommitAndSubjectAndSendsNoOutput() throws {
    try fail(.failed)
    #expect(site.conditions.map(\.summary) == ["commit b2 (Raise the tag) has failed in stack shop"])
    #expect(site.conditions.first?.sendsDetail == false)
    try site.change("web") { $0.request(.stop) }
    #expect(!site.kinds.contains("follow-deploy-failed"))
  }

  @Test mutating func outagesAreReportedAfterThreePasses() throws {
    try fail(.outage)
    let problem = Follower.Problem("no route", isOfFetch: true, since: site.cluster.now)
    try site.change(node: "n1") { $0.followers[0].problem = problem }
    try site.pass(800)
    #expect(site.kinds.isEmpty)
    try site.pass(200)
    #expect(site.kinds == ["follow-fetch-failing", "follow-deploy-delayed"])
  }
}
