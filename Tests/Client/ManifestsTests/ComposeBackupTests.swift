import ClusterModel
import Manifests
import Testing

@testable import ManifestTestKit

@Suite struct ComposeBackupTests {
  @Test func backupPoliciesAreReadFromServicesMountsAndVolumes() throws {
    let file = """
      services:
        app:
          image: app
          x-warren: {backup: false}
          volumes:
            - db:/db/
            - {type: volume, source: db, target: /own, x-warren: {backup: {command: [dump, -a]}}}
            - {type: bind, source: /srv/photos, target: /photos, x-warren: {backup: {live: true}}}
      volumes:
        db: {external: true, x-warren: {backup: {command: dump $$NAME}}}
      """
    let expected = [
      "*": BackupPolicy(.off), "/db": BackupPolicy(shellCommand: "dump $NAME"), "/photos": BackupPolicy(.live),
      "/own": BackupPolicy(.command, command: ["dump", "-a"]),
    ]
    #expect(try Documents().stack(file).services[0].spec.backups == expected)
  }

  @Test func volumesFromSharesOptingOutButNotABackupCommand() throws {
    let file = """
      services:
        app: {image: app, volumes: ['cache:/cache', 'db:/db']}
        sidecar: {image: app, volumes_from: [app]}
      volumes:
        cache: {x-warren: {backup: false}}
        db: {x-warren: {backup: {command: dump}}}
      """
    let sidecar = try Documents().stack(file).services.first { $0.spec.name.hasSuffix("sidecar") }
    #expect(sidecar?.spec.backups == ["/cache": BackupPolicy(.off)])
  }

  @Test(arguments: [
    "bakup: false", "backup: maybe", "backup: {life: true}", "backup: {command: ' '}", "backup: {command: []}",
    "backup: {live: true, command: dump}",
  ])
  func anInvalidBackupSettingIsRefused(keys: String) {
    let file = "{services: {app: {image: app, volumes: ['db:/db']}}, volumes: {db: {x-warren: {\(keys)}}}}"
    #expect(throws: DocumentError.self) { try Documents().stack(file) }
  }
}
