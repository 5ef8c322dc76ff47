import ClusterModel
import ClusterStore
import NodeMembership
import Testing

@testable import ManagerTestKit

@Suite struct ContextRulesTests {
  private var cluster: SimulatedCluster

  init() throws { cluster = try StackFixture().cluster }

  private mutating func issue(_ name: String, by issuer: String? = nil) throws {
    let now = cluster.now
    let context = IssuedContext(serial: "s\(name)", name: name, role: .admin, expiresAt: now + .seconds(86_400))
    try cluster.update { try ContextRules.add(context, issuedWith: issuer.map { "s\($0)" }, now: now, in: &$0) }
  }

  private mutating func revoke(_ name: String, withIssued: Bool) throws -> [[String]] {
    let now = cluster.now
    let result = try cluster.update { try ContextRules.revoke(name, withIssued: withIssued, now: now, in: &$0) }
    return [result.revoked.map(\.name), result.remaining.map(\.name)]
  }

  @Test mutating func revokingAContextOptionallyRevokesAllContextsThatItIssuedTransitively() throws {
    try issue("a")
    try issue("b", by: "a")
    try issue("c", by: "b")
    try issue("d")
    #expect(try revoke("a", withIssued: false) == [["a"], ["b", "c"]])
    #expect(throws: WarrenError.self) { try issue("e", by: "a") }
    #expect(try revoke("a", withIssued: true) == [["a", "b", "c"], []])
    #expect(cluster.view.cluster?.revoked.map(\.serial).sorted() == ["sa", "sb", "sc"])
  }

  @Test mutating func aContextMissingFromTheStoreIsRecordedOnFirstUseAndNotOnEveryCall() throws {
    let start = cluster.now
    let context = IssuedContext(serial: "1", name: "old", role: .admin, expiresAt: start + .seconds(86_400))
    let before = cluster.view.index
    for minute in 0..<59 {
      try cluster.update { try ContextRules.noteUse(of: context, now: start + .seconds(minute * 60), in: &$0) }
    }
    #expect(cluster.view.index == before + 1)
    #expect(ContextRules.all(in: cluster.view).map(\.lastUsedAt) == [start])
  }
}
