import ClusterModel
import Foundation
import Testing

@testable import VolumeStorage

@Suite struct RestoredDataTests {
  private static let id = VolumeID.random().rawValue

  private let scratch: Scratch
  private var data: RestoredData { RestoredData(directories: scratch.directories) }

  init() throws { scratch = try Scratch() }

  private func fetch(path: String?, top: String = "data") -> SnapshotFetch {
    var snapshot = BackupSnapshot(name: "db", kind: .copy, cluster: "c1", time: .epoch)
    snapshot.top = top
    var volume = VolumeCopy(dataID: Self.id, name: "db")
    volume.path = path.map { "\(scratch.base)/\($0)" } ?? ""
    return SnapshotFetch(.backup(snapshot, BackupAccess(repository: "/backup", password: "x")), into: volume)
  }

  private func stage(
    _ script: String = "mkdir -m 750 data; chown 70 data; echo new >data/a; echo new >data/c",
    writers: [String: String] = [:]
  ) async throws {
    try await data.stagePath(fetch(path: "srv/db"), writers: writers) { try await scratch.shell("cd \($0); \(script)") }
  }

  @discardableResult private func step(_ step: PathSwitchStep) async throws -> String {
    try await data.switchPath(Self.id, step, now: .epoch)
  }

  private func makePath(isMountPoint: Bool) async throws {
    try await scratch.shell("mkdir -p srv/db" + (isMountPoint ? "; mount -t tmpfs tmpfs srv/db" : ""))
    try await scratch.shell("chmod 755 srv/db; echo old >srv/db/a; echo old >srv/db/b")
  }

  private func unmount() { umount2("\(scratch.base)/srv/db", Int32(MNT_DETACH)) }

  private func content() async throws -> String {
    try await scratch.shell("cd srv/db; echo -n $(stat -c %u:%a .; grep . *)")
  }

  @Test(arguments: [false, true]) func aRestoreMovesTheReplacedFilesToTheTrash(isMountPoint: Bool) async throws {
    if isMountPoint { try await scratch.useSmallDisk() }
    try await makePath(isMountPoint: isMountPoint)
    defer { unmount() }
    try await stage()
    #expect(try await content() == "0:755 a:old b:old")
    try await step(.install)
    #expect(try await step(.finish).contains("volume undelete \(Self.id)"))
    try await step(.undo)
    #expect(try await content() == "70:750 a:new c:new")
    let kept = "volumes/\(Self.id).trash/data"
    #expect(try await scratch.shell("cat \(kept)/a \(kept)/b; ls -A srv") == "old\nold\ndb\n")
  }

  @Test(arguments: [false, true], 0...6)
  func aRestoreCanBeUndoneAfterACrashAtAnyRename(isMountPoint: Bool, renames: Int) async throws {
    try await makePath(isMountPoint: isMountPoint)
    defer { unmount() }
    try await stage()
    let steps =
      isMountPoint
      ? ["../a old", "../b old", "new incoming", "incoming/a ..", "incoming/c .."]
      : ["../db old", "new incoming", "incoming/db .."]
    if renames > steps.count {
      try await step(.install)
    } else {
      let moves = steps.prefix(renames).map { "; mv \($0)" }.joined()
      try await scratch.shell("cd srv\(isMountPoint ? "/db" : "")/.warren-restore-\(Self.id)\(moves)")
    }
    try await step(.undo)
    #expect(try await content() == "0:755 a:old b:old")
    #expect(try await scratch.shell("find . -name '*restore*'").isEmpty)
    await #expect(throws: WarrenError.self) { try await step(.install) }
  }

  @Test func aRestoreLeavesReplacedFilesNextToThePathIfTheTrashHasNoRoom() async throws {
    try await scratch.useSmallDisk()
    try await makePath(isMountPoint: false)
    try await scratch.shell("head -c 900000 /dev/urandom >srv/db/large")
    try await stage()
    try await step(.install)
    #expect(try await step(.finish).contains("srv/.warren-restore-\(Self.id)/old/db"))
    #expect(try await scratch.shell("ls srv/.warren-restore-\(Self.id)/old/db; ls volumes") == "a\nb\nlarge\n")
  }

  @Test func restoringToASymlinkReplacesItsTargetFile() async throws {
    try await scratch.shell("mkdir srv; echo old >real; ln -s ../real srv/db")
    try await stage("echo new >data")
    try await step(.install)
    try await step(.finish)
    #expect(try await scratch.shell("test -L srv/db; cat real volumes/\(Self.id).trash/data/real") == "new\nold\n")
  }

  @Test func aRestoreIsRefusedWhileAContainerCanWriteToTheParentDirectory() async throws {
    try await makePath(isMountPoint: false)
    let error = await #expect(throws: WarrenError.self) { try await stage(writers: ["\(scratch.base)/srv": "web"]) }
    #expect(error?.message.contains("service stop web") == true)
  }

  @Test(arguments: ["ln -s .. data", "mkfifo data", "echo dump >data", "mkdir other"])
  func onlyASnapshotOfADirectoryIsRestoredAsAVolume(script: String) async throws {
    await #expect(throws: WarrenError.self) {
      try await data.makeVolume(fetch(path: nil)) { try await scratch.shell("cd \($0); \(script)") }
    }
    #expect(try await scratch.shell("ls -A volumes").isEmpty)
  }

  @Test(arguments: ["..", "../data", ""])
  func aBackupIsNotRestoredIfItsTopLevelEntryIsNotAPlainFileName(top: String) async throws {
    await #expect(throws: WarrenError.self) { try await data.makeVolume(fetch(path: nil, top: top)) { _ in } }
  }
}
