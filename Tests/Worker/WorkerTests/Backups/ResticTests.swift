import ClusterModel
import Foundation
import Testing

@testable import Restic

@Suite struct ResticTests {
  @Test(arguments: [
    "backup", "/", "/a/../b", "rclone:x:y", "s3:https://id:key@host/bucket", "s3:https://host", "sftp:-oX:/a",
    "sftp:a b@host:/a", "sftp://me:secret@host//a", "sftp://host:70000//a", "/a\nb",
  ])
  func aBadRepositoryURLIsRefused(text: String) { #expect(throws: WarrenError.self) { try RepositoryLocation(text) } }

  @Test func onlyAResticOlderThanTheMinimumVersionIsOutdated() {
    let versions = ["0.9.6", "0.12.1", "0.14.0", "0.18.1-dev", "1.0.0", "dev"]
    let outdated = versions.compactMap { Restic.outdatedVersion(in: "restic \($0) compiled with go1.18.1") }
    #expect(outdated == ["0.9.6", "0.12.1"])
  }

  @Test(arguments: ["RESTIC_PASSWORD_COMMAND", "LD_PRELOAD", "PATH", "AWS_CONFIG_FILE", "RESTIC_REPOSITORY"])
  func anUnsafeEnvironmentVariableForResticIsRefused(name: String) {
    var access = BackupAccess(repository: "/b", password: "p")
    access.environment[name] = "x"
    #expect(throws: WarrenError.self) { try access.validate() }
  }

  @Test func anS3RepositoryNeedsBothAccessKeys() throws {
    var access = BackupAccess(repository: "s3:http://127.0.0.1:9/bucket", password: "p")
    access.environment["AWS_ACCESS_KEY_ID"] = "id"
    #expect(throws: WarrenError.self) { try access.validate() }
    access.environment["AWS_SECRET_ACCESS_KEY"] = "key"
    try access.validate()
  }

  @Test func anSFTPBackupChecksTheHostKeyAndReadsItsKeyFromAFile() throws {
    var access = BackupAccess(repository: "sftp://me@[::1]:2222//b", password: "p")
    access.sshKey = "secret"
    let command = try #require(try Restic(access, .volumes).options { "/run/\($1)" }.last)
    #expect(command.contains("StrictHostKeyChecking=yes") && command.hasSuffix("-i /run/key -l me -p 2222 ::1 -s sftp"))
  }

  @Test func aBackupDistinguishesDeletedFilesFromUnreadableOnes() {
    var messages = ResticMessages(of: "/r", directory: "/usr")
    messages.add(#"{"error":{"Op":"lstat","Err":2},"during":"archival","item":"/a"}"#)
    messages.add(#"{"error":{"message":"lstat b: no such file or directory"},"during":"archival","item":"/b"}"#)
    messages.add(#"{"error":{"Op":"read","Err":5},"during":"archival","item":"/c"}"#)
    messages.add(#"{"error":{},"during":"archival","item":"deleted"}"#)
    messages.add(#"{"error":{},"during":"archival","item":"bin/env"}"#)
    messages.add(#"{"error":{"message":"d: parts of d not found; storing the file again"},"during":"x","item":"/d"}"#)
    let errors = messages.backupErrors
    #expect(errors.hasVanishedFiles && errors.unread == ["/c"] && errors.doubtful == ["bin/env", "/d"])
  }

  @Test(arguments: ["", "[0:00] 100.00%  1 / 1 snapshots, 1 files, 3 B\n", "[0:01]\n\n[0:02]\n"])
  func resticsProgressLinesBeforeItsJSONAreSkipped(progress: String) throws {
    let restic = Restic(BackupAccess(repository: "/b", password: "p"), .volumes)
    #expect(try restic.decode(Array("\(progress){\n  \"total_size\": 3\n}\n".utf8)) == ["total_size": 3])
    #expect(throws: WarrenError.self) { try restic.decode(Array("\(progress)[1,".utf8)) as [Int] }
  }

  @Test(arguments: [
    ("Remove(<lock/fd87>) returned error, retrying after 5ms: chmod /b/locks/fd87: no such file or directory", true),
    ("Remove(<lock/bca8>) failed: Remove /b/locks/bca8: file does not exist", true),
    ("Remove(<lock/bca8>) returned error, retrying after 5ms: connection lost", false),
    ("Load(<lock/bca8>, 0, 0) failed: open /b/locks/bca8: no such file or directory", false),
  ])
  func aRemovedRepositoryLockIsDetectedInResticsOutput(line: String, isLost: Bool) {
    var messages = ResticMessages(of: "/b")
    messages.add(line)
    #expect(messages.hasLostLock == isLost)
  }

  @Test(arguments: [
    "Fatal: server response unexpected: 404 Not Found (404)", "unexpected HTTP response (404): 404 Not Found",
  ]) func theErrorExplainsThatResticsRESTServerLimitsTheDepthOfARepositoryPath(cause: String) {
    let restic = Restic(BackupAccess(repository: "rest:https://host/me/site", password: "p"), .volumes)
    var messages = ResticMessages(of: restic.repository)
    messages.add("Fatal: create repository at \(restic.repository)/ failed: \(cause)")
    #expect(messages.error(status: 1, of: restic).message.contains("give at most one"))
  }

  /// Runs the real restic.
  @Test func theResticPasswordGivenToNodesDecryptsVolumeBackupsButNotClusterStateBackups() async throws {
    let owner = BackupAccess(repository: "\(NSTemporaryDirectory())/warren-restic-\(UUID())", password: "owner's")
    defer { try? FileManager.default.removeItem(atPath: owner.repository) }
    var node = owner
    node.password = try await Restic.prepare(owner, creating: true)
    let refusal = await #expect(throws: WarrenError.self) { try await Restic(node, .cluster).probe() }
    #expect(refusal?.code == .permissionDenied)

    var volume = ClusterVolume(id: "v", path: "/srv/a, \"b\":ü%", on: "n1")
    volume.origin = .init(project: "", path: "./a")
    volume.owner = .init(serviceID: "s", serviceName: "db", slot: 2, target: "/d")
    volume.lastUsers = [.init(service: "db", stack: "")]
    volume.labels = ["a=b": ""]
    // A snapshot stores no data keys. A restore derives them from the volume's users.
    volume.keys = nil
    let time = Timestamp(seconds: 1_767_571_200, nanoseconds: 1200)
    var snapshot = BackupSnapshot(name: volume.backupName, kind: .dump, cluster: "c", time: time)
    snapshot.volume = volume
    snapshot.top = "-file"
    snapshot.epochStart = .epoch
    snapshot.allocatedBytes = 4096
    snapshot.id = try await Restic(node, .volumes).backUp([1, 2], named: snapshot.top, as: snapshot).id
    #expect(try await Restic(owner, .volumes).listing().snapshots == [snapshot])

    let uploads = ["absent", String(snapshot.id.prefix(8))].map {
      Restic.Upload(idPrefix: $0, snapshot: snapshot, sizeBytes: 2)
    }
    let results = try await Restic(node, .volumes).confirm(all: uploads)
    #expect(results.map { try? $0.get().id } == [nil, snapshot.id], "only the upload that is not listed fails")
  }
}
