import ClusterModel
import Foundation
import Testing

@testable import VolumeStorage

/// What a node keeps beside a volume's data, and its trash. Needs root.
struct VolumeRecordTests {
  private let node: Scratch
  private let owner = ClusterVolume.Owner(serviceID: "s", serviceName: "db", slot: 2, target: "/data")
  private var trash: VolumeTrash { node.directories.trash }

  init() throws { node = try Scratch() }

  private func volume(usedAt seconds: Int64 = 100) -> ClusterVolume {
    var volume = ClusterVolume(id: "a", name: "data")
    volume.usedAt = Timestamp(seconds: seconds, nanoseconds: 7)
    return volume
  }

  private func list() async -> [VolumeCopy] { await node.directories.list(nil, withSizes: false) }

  @Test func volumeMetadataSurvivesAnImportAndTheLastUseTimeNeverDecreases() async throws {
    var volume = volume()
    volume.labels = ["backup": "daily"]
    volume.origin = .init(project: "shop", path: "./data")
    try await node.shell("echo x >f")
    try await node.directories.import(VolumeImport(VolumeCopy(volume)), from: node.output(of: "tar -c f"))
    #expect(await list() == [VolumeCopy(volume)])
    try await node.start(self.volume(usedAt: 300))
    try await node.start(self.volume(usedAt: 200))
    volume.usedAt = self.volume(usedAt: 300).usedAt
    #expect(await list() == [VolumeCopy(volume)])
  }

  @Test(arguments: [
    "rm record.json", "echo '{\"na' >record.json", "echo '{\"version\":2,\"name\":\"x\"}' >record.json",
  ])
  func aVolumeWithMissingOrDamagedMetadataIsStillListed(damage: String) async throws {
    try await node.start(volume())
    try await node.shell("cd volumes/a; echo x >data/f; \(damage)")
    #expect(await list() == [VolumeCopy(dataID: "a", name: "data")])
    try await node.start(volume())
    #expect(await list() == [VolumeCopy(volume())])
  }

  @Test func anAnonymousVolumeRecordsItsOwnerAndIsCreatedOnce() async throws {
    var anonymous = volume()
    anonymous.owner = owner
    var restarted = TaskStatus()
    restarted.hasMountedVolumes = true
    // The task has mounted other volumes before, but not this one.
    try await node.start(anonymous, status: restarted)
    #expect(await list().map(\.owner) == [owner])
    try await node.shell("rm -r volumes")
    restarted.anonymousVolumes = ["/data"]
    for hasData in [false, true] {
      anonymous.hasData = hasData
      let status = hasData ? TaskStatus() : restarted
      let error = await #expect(throws: WarrenError.self) { try await node.start(anonymous, status: status) }
      #expect(error?.message.hasSuffix("warren service update db --renew-anonymous-volumes") == true)
    }
    #expect(await list().isEmpty)
  }

  @Test func aVolumeGoesToTheTrashAndComesBack() async throws {
    try await node.start(volume())
    try await node.shell("echo x >volumes/a/data/f")
    var record = VolumeCopy(volume(), deletedAt: Timestamp(seconds: 500))
    record.labels = ["backup": "daily"]
    for _ in 1...2 { try await trash.add(record) }
    #expect(await list().isEmpty)
    #expect(await trash.list(withSizes: false) == [record])
    #expect(await trash.list(withSizes: true).first?.sizeBytes ?? 0 > 0)
    let error = await #expect(throws: WarrenError.self) { try await node.start(volume()) }
    #expect(error?.message.contains("warren volume undelete a") == true)
    for _ in 1...2 { try await trash.restore("a") }
    record.deletedAt = nil
    #expect(await list() == [record])
    #expect(try await node.shell("ls volumes; cat volumes/a/data/f") == "a\nx\n")
  }

  @Test func deleteRemovesAVolumeEvenFromTheTrashButPurgeRemovesOnlyTrashedVolumes() async throws {
    try await node.start(volume())
    try await trash.purge("a")
    try await trash.add(VolumeCopy(volume()))
    try await node.directories.delete("a")
    #expect(try await node.shell("ls volumes") == "")
    let restoring = await #expect(throws: WarrenError.self) { try await trash.restore("a") }
    let adding = await #expect(throws: WarrenError.self) { try await trash.add(VolumeCopy(volume())) }
    #expect([restoring?.code, adding?.code] == [.notFound, .notFound])
  }

  @Test func trashingAVolumeAgainResetsItsAge() async throws {
    try await node.start(volume())
    try await trash.add(VolumeCopy(volume()))
    for _ in 1...3 { await trash.advanceAges(by: .seconds(60)) }
    #expect(trash.entry("a")?.age == .seconds(120))
    try await trash.restore("a")
    try await trash.add(VolumeCopy(volume()))
    #expect(trash.entry("a")?.age == .zero)
  }

  @Test func aFullDiskPreventsNeitherMountingNorTrashingAVolume() async throws {
    try await node.useSmallDisk()
    try await node.start(volume())
    try await node.fillDisk()
    try await node.start(volume(usedAt: 200))
    #expect(await list().map(\.usedAt) == [volume().usedAt])
    try await trash.add(VolumeCopy(volume(), deletedAt: Timestamp(seconds: 500)))
    #expect(await trash.list(withSizes: false).map { $0.deletedAt != nil } == [true])
    try await trash.restore("a")
    #expect(await list().map(\.name) == ["data"])
  }
}
