import ClusterModel
import Testing
import WarrenAPI
import WarrenProto

@testable import ClientCommands
@testable import Deploying
@testable import WarrenCommands

@Suite struct VolumeOutputTests {
  private func volume(_ edit: (inout Warren_V1_Volume) -> Void = { _ in }) -> Warren_V1_Volume {
    var volume = Warren_V1_Volume()
    volume.name = "v"
    volume.nodeID = "n1"
    volume.hasData_p = true
    edit(&volume)
    return volume
  }

  private func report(anonymous: [String], mounts: [Mount] = [], isRunning: Bool = true) -> AnonymousVolumeReport {
    var spec = ServiceSpec(name: "db", task: TaskSpec(container: ContainerSpec(image: "x")))
    spec.task.container.mounts = mounts
    var task = Warren_V1_Task()
    task.status.anonymousVolumes = anonymous
    if isRunning { task.status.state = .running }
    return AnonymousVolumeReport(spec.wire, tasks: [task])
  }

  @Test func `A volume's row says whether the volume is a host path or a copy of a local path`() {
    var volume = volume { $0.path = "/home/x/shop/data" }
    #expect(VolumeRow(volume: volume).note == "path")
    volume.origin = ClusterVolume.Origin(project: "shop", path: "./data").wire
    #expect(VolumeRow(volume: volume).note == "./data of shop, in /home/x/shop/data")
    volume.path = ""
    #expect(VolumeRow(volume: volume).note == "copy of ./data of shop")
  }

  @Test func `A deleted volume expires seven days later`() {
    let deleted = volume { $0.deletedAt.seconds = 1000 }
    let row = DeletedVolumeRow(volume: deleted, now: .init(seconds: 1000 + 2 * 86400))
    #expect(row.cells.suffix(2) == ["2d ago", "in 5d"])
    #expect(DeletedVolumeRow(volume: deleted, now: .init(seconds: 1000 + 8 * 86400)).cells.last == "now")
  }

  @Test func `Volume prune keeps host paths, copies of host paths, and volumes that are in use`() throws {
    let prune = try VolumePrune.parse(["--all"])
    let kept = [volume { $0.path = "/srv" }, volume { $0.origin.project = "shop" }, volume { $0.services = ["db"] }]
    #expect(prune.takes(volume()) && kept.filter(prune.takes).isEmpty)
    #expect(!prune.takes(volume { $0.superseded = .init() }))
    #expect(!prune.takes(volume { $0.labels[ClusterVolume.promotedLabel] = "n1:/srv/shop/data" }))
  }

  @Test(arguments: [
    "stack delete shop --volumes", "service delete db --volumes", "service update db --renew-anonymous-volumes",
    "volume import v - --replace",
  ])
  func `The --now flag is refused unless a flag that deletes data is also given`(command: String) async throws {
    let words = command.split(separator: " ").map(String.init)
    _ = try await WarrenCommand.asyncParseAsRoot(words + ["--now"])
    await #expect(throws: (any Error).self) {
      _ = try await WarrenCommand.asyncParseAsRoot(words.dropLast() + ["--now"])
    }
  }

  @Test func `The CLI prints a note if a mount target is inside an anonymous volume`() {
    let mounts = [Mount(kind: .volume, source: "pg", target: "/var/db/data")]
    #expect(report(anonymous: ["/var/db"], mounts: mounts).notes.last?.contains("/var/db/data below /var/db") == true)
    #expect(report(anonymous: ["/var/d"], mounts: mounts).notes.isEmpty)
  }

  @Test func `The CLI warns if a service no longer mounts one of its anonymous volumes`() {
    let old = [volume { $0.owner.target = "/old" }]
    #expect(report(anonymous: ["/new"]).warnings(about: old).first?.hasSuffix("mount it by name: v:/old") == true)
    #expect(report(anonymous: ["/old"]).warnings(about: old).isEmpty)
    #expect(report(anonymous: [], isRunning: false).warnings(about: old).isEmpty)
    let named = [Mount(kind: .volume, source: "v", target: "/old")]
    #expect(report(anonymous: [], mounts: named).warnings(about: old).isEmpty)
  }
}
