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
    policy.wal = .off
    let spec = try Documents().stack(file).services[0].spec
    #expect(spec.standbys == ["/db": policy, "/anonymous": StandbyPolicy()])
    #expect(spec.backups["/db"] == BackupPolicy(.off))
  }

  @Test(arguments: [
    ("true", StandbyPolicy.WAL.automatic), ("{every: 1m}", .off), ("{bandwidth: 1MiB}", .off), ("{wal: false}", .off),
    ("{wal: true, failover: auto, max_loss: 30s}", .required), ("{every: 1h, wal: sync}", .sync),
    ("{wal: async, every: 1h}", .async),
  ]) func theSettingsOfCopiesChooseCopiesUnlessWALIsSet(standby: String, wal: StandbyPolicy.WAL) throws {
    let stack = try Documents().stack("services: {a: {image: app, x-warren: {standby: \(standby)}}}")
    #expect(stack.services.first?.spec.defaultStandby?.wal == wal)
  }

  @Test func aStreamedLogIsNoDefaultForAFile() {
    let error = #expect(throws: (any Error).self) {
      try Documents().stack("x-warren: {standby: {wal: true}}\nservices: {a: {image: app}}")
    }
    #expect(error.map { "\($0)" }?.contains("only for PostgreSQL") == true)
  }

  @Test func theMostSpecificStandbyKeyDecides() throws {
    let file = """
      x-warren: {standby: {failover: auto}}
      services:
        a: {image: app, volumes: ['cache:/cache', 'db:/db']}
        b: {image: app, volumes: ['cache:/cache'], x-warren: {standby: true}}
        c: {image: app, volumes: ['db:/db'], x-warren: {standby: false}}
        d: {image: app, x-warren: {standby: false}}
        e: {image: app, volumes_from: [b]}
      volumes: {cache: {x-warren: {standby: false}}, db: {x-warren: {standby: true}}}
      """
    let specs = try Documents().stack(file).services.map(\.spec).sorted { $0.name < $1.name }
    #expect(specs.map(\.defaultStandby?.failover) == [.auto, .lossless, nil, nil, .auto])
    #expect(specs.map { $0.declinesStandby(at: nil) } == [false, true, false, true, true])
    #expect(specs.map { $0.declinesStandby(at: "/image") } == [false, false, true, true, false])
    #expect(specs.map { $0.declinesStandby(at: "/db") } == [false, false, false, true, false])
    #expect(specs.allSatisfy { $0.declinesStandby(at: "/cache/") && $0.defaultStandby(at: "/cache") == nil })
  }

  @Test(arguments: [("", false), ("x-warren: {standby: false}, ", true)])
  func onlyAWrittenFalseAcceptsTheRisk(top: String, declines: Bool) throws {
    let spec = try Documents().stack("{\(top)services: {app: {image: app}}}").services[0].spec
    #expect(spec.declinesStandby(at: nil) == declines)
  }

  @Test(arguments: [
    "maybe", "null", "[n2]", "{evry: 1m}", "{every: 0s}", "{every: soon}", "{failover: always}",
    "{failover: auto, every: 1h}",
  ])
  func anInvalidStandbySettingIsRefused(value: String) {
    let file = "{services: {app: {image: app, volumes: ['db:/db']}}, volumes: {db: {x-warren: {standby: \(value)}}}}"
    #expect(throws: DocumentError.self) { try Documents().stack(file) }
  }

  @Test(arguments: ["type: bind, source: /srv, read_only: true", "type: bind, source: /run/app", "type: tmpfs"])
  func aStandbyPolicyIsRefusedOnAMountThatCannotBeSharedData(mount: String) {
    let file = "{services: {app: {image: app, volumes: [{\(mount), target: /d, x-warren: {standby: true}}]}}}"
    #expect(throws: DocumentError.self) { try Documents().stack(file) }
  }
}
