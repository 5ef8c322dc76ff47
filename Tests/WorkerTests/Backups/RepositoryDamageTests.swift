import ClusterModel
import Testing

@testable import Restic

/// The lines are those of restic 0.14.0 and 0.19.1.
@Suite struct RepositoryDamageTests {
  private static let pack = String(repeating: "9a", count: 32)

  private func read(_ lines: String...) -> ResticMessages {
    var messages = ResticMessages(hiding: "p%40ss")
    for line in lines { messages.add(line) }
    return messages
  }

  @Test(arguments: [
    "Pack ID does not match, want \(pack), got 0567", "pack \(pack) contains 2 errors: [blob 51bc: decrypting blob]",
    "pack \(pack): unexpected file size: got 1000, expected 300212",
  ])
  func aCorruptPackIsNamed(line: String) {
    #expect(read(line).damage.corruptPacks == [Self.pack])
    #expect(read(line).error(status: 1, repository: "/r").cause is RepositoryDamage)
  }

  @Test func aMissingPackIsNotDeleted() {
    let damage = read("pack \(Self.pack): does not exist").damage
    #expect(damage.hasMissingPacks && damage.corruptPacks.isEmpty)
  }

  @Test func aCorruptSnapshotIsNamed() {
    #expect(read("error: load <snapshot/35e57f00ec>: invalid data returned").damage.corruptSnapshots == ["35e57f00ec"])
  }

  @Test func aLostConnectionIsNoDamage() {
    let messages = read("Load(<data/99da7c43f8>): dial tcp: connection refused", "Fatal: repository contains errors")
    #expect(messages.error(status: 1, repository: "s3:x").code == .failedPrecondition)
  }

  @Test func aPasswordInTheURLIsHidden() {
    let error = read("Fatal: cannot open rest:http://me:p%40ss@host/").error(status: 1, repository: "rest:http://host")
    #expect(!error.description.contains("p%40ss"))
  }
}
