import ClusterModel
import ClusterStore
import ManagerCore
import Testing

@Suite struct ImageRecordTests {
  private let first = ImageRecord(reference: "web:1", digests: ["a"], archiveBytes: 1)
  private let second = ImageRecord(reference: "web:1", digests: ["b"], archiveBytes: 1)

  private func cluster() throws -> StoreTransaction {
    var transaction = StoreTransaction(base: StoreView())
    for name in ["m1", "w1", "w2", "w3"] {
      var node = ClusterNode(id: NodeID(name), roles: [.worker], description: NodeDescription(hostname: name))
      node.memberID = name == "m1" ? 1 : 0
      try transaction.put(node)
    }
    return transaction
  }

  private func sources(_ view: StoreView) -> [String] {
    view.imageSources(view.images[first.id], for: "w3").map(\.rawValue).sorted()
  }

  @Test func anImageWithNoStoredRecordIsCopiedOnlyFromManagers() throws {
    #expect(sources(try cluster().view) == ["m1"])
  }

  @Test func anImageIsCopiedOnlyFromNodesThatHaveItsLatestContent() throws {
    var transaction = try cluster()
    try ImageRecords.record(first, on: "w1", in: &transaction)
    try ImageRecords.noteCopy(of: first, to: "w2", in: &transaction)
    #expect(sources(transaction.view) == ["w1", "w2"])
    try ImageRecords.record(second, on: "w2", in: &transaction)
    try ImageRecords.noteCopy(of: first, to: "m1", in: &transaction)
    #expect(sources(transaction.view) == ["w2"])
  }

  private let name = "docker.io/library/web:1"

  /// A cluster in which the image with the digest `old`, taken over from Docker, is loaded on w1 and w2.
  private func takenOver(follows: Bool) throws -> StoreTransaction {
    var transaction = try cluster()
    let record = ImageRecord(reference: name, digests: ["old", "index"], archiveBytes: 1)
    for node in ["w1", "w2"] { try ImageRecords.record(record, on: NodeID(node), in: &transaction) }
    if follows { try ImageRecords.follow("web:1", ifRegistryHas: "", in: &transaction) }
    return transaction
  }

  private func supply(_ digest: String, own: String = "", in view: StoreView) -> ImageSupply {
    ImageSupply(of: MissingImage(reference: "web:1", digest: digest, ownDigest: own), name: name, for: "w2", in: view)
  }

  @Test func anOldImageStaysRecordedUnderItsDigestWhenItsTagMovesToANewImage() throws {
    var transaction = try takenOver(follows: true)
    let images = [(name, "new"), ("\(name)@old", "old")].map {
      NodeImage(reference: $0, digest: $1, sizeBytes: 1, createdAt: .epoch)
    }
    try ImageRecords.noteMove(of: transaction.view.imageRecords(named: "web:1"), on: "w1", to: images, in: &transaction)
    let records = transaction.view.imageRecords(named: "web:1")
    #expect(records.map(\.nodes) == [["w2"], ["w1"]] && records.map(\.isReplaced) == [false, true])
    #expect(records.allSatisfy { $0.origin == .registry })
    try ImageRecords.forgetImages([name], on: "w2", in: &transaction)
    #expect(supply("old", in: transaction.view) == .copy("\(name)@old"))
  }

  @Test func aNodeThatMissedAnUpdateDoesNotRunItsOlderImage() throws {
    let followed = try takenOver(follows: true).view
    #expect(supply("new", own: "old", in: followed) == .registry)
    #expect(supply("new", in: followed) == .registry)
    #expect(supply("index", own: "old", in: followed) == .own)
    #expect(supply("old", own: "older", in: followed) == .copy(name))
    #expect(supply("other architecture", own: "old", in: try takenOver(follows: false).view) == .own)
  }

  @Test func loadingAnImageOverARegistryImageChangesItsOriginToLocal() throws {
    var transaction = try takenOver(follows: true)
    try ImageRecords.record(
      ImageRecord(reference: name, digests: ["mine"], archiveBytes: 1), on: "w1", in: &transaction)
    #expect(transaction.view.imageRecord(of: "web:1")?.origin == .local)
  }

  @Test func anImageRecordIsRemovedWhenNoNodeHasTheImageAnyMore() throws {
    var transaction = try cluster()
    for node in ["w1", "w2", "removed"] { try ImageRecords.record(first, on: NodeID(node), in: &transaction) }
    try ImageRecords.forgetImages(["web:1"], on: "w1", in: &transaction)
    #expect(sources(transaction.view) == ["w2"])
    try ImageRecords.forgetImages(["web:1"], on: "w2", in: &transaction)
    #expect(transaction.view.images.isEmpty)
  }
}
