import ClusterModel
import ClusterStore
import ManagerCore
import Testing

@Suite struct ImageRecordTests {
  private let first = ImageRecord(reference: "web:1", digests: ["a"], archiveBytes: 1)
  private let second = ImageRecord(reference: "web:1", digests: ["b"], archiveBytes: 1)

  private func cluster(managerLevel: FeatureLevel = .current) throws -> StoreTransaction {
    var transaction = StoreTransaction(base: StoreView())
    for name in ["m1", "w1", "w2", "w3"] {
      var node = ClusterNode(id: NodeID(name), roles: [.worker], description: NodeDescription(hostname: name))
      node.memberID = name == "m1" ? 1 : 0
      node.description.featureLevel = name == "m1" ? managerLevel : .stacks
      try transaction.put(node)
    }
    return transaction
  }

  private func sources(_ view: StoreView) -> [String] {
    view.imageSources(view.images[first.id], for: "w3").map(\.rawValue).sorted()
  }

  @Test func withoutARecordWorkersAreAskedOnlyWhileAManagerIsOld() throws {
    let upgraded = try cluster().view
    let mixed = try cluster(managerLevel: .stacks).view
    #expect(sources(upgraded) == ["m1"])
    #expect(sources(mixed) == ["m1", "w1", "w2"])
  }

  @Test func onlyNodesWithTheLatestContentAreAsked() throws {
    var transaction = try cluster()
    try ImageRecords.record(first, on: "w1", in: &transaction)
    try ImageRecords.noteCopy(of: first, to: "w2", in: &transaction)
    #expect(sources(transaction.view) == ["w1", "w2"])
    try ImageRecords.record(second, on: "w2", in: &transaction)
    try ImageRecords.noteCopy(of: first, to: "m1", in: &transaction)
    #expect(sources(transaction.view) == ["w2"])
  }

  @Test func aRecordGoesWithItsLastNode() throws {
    var transaction = try cluster()
    for node in ["w1", "w2", "removed"] { try ImageRecords.record(first, on: NodeID(node), in: &transaction) }
    try ImageRecords.forgetImages(["web:1"], on: "w1", in: &transaction)
    #expect(sources(transaction.view) == ["w2"])
    try ImageRecords.forgetImages(["web:1"], on: "w2", in: &transaction)
    #expect(transaction.view.images.isEmpty)
  }
}
