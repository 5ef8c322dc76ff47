import ClusterModel
import Manifests
import Testing

@testable import ManifestTestKit

@Suite struct ComposeStandbyTests {
  @Test func standbyPoliciesAreReadFromVolumesAndMounts() throws {
    let file = """
      services:
        app:
          image: app
          volumes:
            - db:/db/
            - {type: volume, source: db, target: /again, x-warren: {standby: false}}
            - {type: volume, target: /anonymous, x-warren: {standby: true}}
      volumes:
        db: {x-warren: {standby: {node: n2, every: 5s, failover: auto, max_loss: 2m, max-freeze: 1s}, backup: false}}
      """
    var policy = StandbyPolicy()
    policy.node = "n2"
    policy.interval = .seconds(5)
    policy.failover = .auto
    policy.maxLoss = .seconds(120)
    policy.maxFreeze = .seconds(1)
    let spec = try Documents().stack(file).services[0].spec
    #expect(spec.standbys == ["/db": policy, "/anonymous": StandbyPolicy()])
    #expect(spec.backups["/db"] == BackupPolicy(.off))
  }

  @Test(arguments: [
    "maybe", "null", "[n2]", "{evry: 1m}", "{every: 0s}", "{every: soon}", "{failover: always}",
    "{failover: auto, every: 1h}",
  ])
  func anInvalidStandbySettingIsRefused(value: String) {
    let file = "{services: {app: {image: app, volumes: ['db:/db']}}, volumes: {db: {x-warren: {standby: \(value)}}}}"
    #expect(throws: DocumentError.self) { try Documents().stack(file) }
  }

  @Test(arguments: ["type: bind, source: /srv", "type: tmpfs"])
  func aStandbyPolicyIsRefusedOnAnAbsoluteBindMountOrATmpfs(mount: String) {
    let file = "{services: {app: {image: app, volumes: [{\(mount), target: /d, x-warren: {standby: true}}]}}}"
    #expect(throws: DocumentError.self) { try Documents().stack(file) }
  }
}
