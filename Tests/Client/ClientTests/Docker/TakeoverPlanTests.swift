import ClusterModel
import Foundation
import Testing
import WarrenProto

@testable import Deploying
@testable import Manifests
@testable import ProgramSupport
@testable import Takeover

struct TakeoverPlanTests {
  private static let anonymous = FakeDockerServer.anonymous
  private let docker = FakeDockerServer()

  @Test func `A takeover copies named and anonymous volumes, and stops an application before its database`() throws {
    let services = "db: {image: 'box:1', volumes: ['data:/data']}, app: {image: 'box:1', depends_on: [db]}"
    let docker = try docker.adding("db", mounts: ["shop_data:/data", "\(Self.anonymous):/cache"]).adding("app")
    let plan = try docker.plan(services)
    #expect(plan.findings.obstacles.isEmpty && plan.findings.differences.isEmpty)
    #expect(plan.projects[0].images.map(\.source) == ["sha256:1"])
    #expect(Set(plan.volumes.map(\.record.name)) == ["shop_data", "shop_db.1-aaaaaaaaaaaa"])
    #expect(plan.containers.sorted(on: \.rank).map(\.name) == ["shop-db-1", "shop-app-1"])
    #expect(plan.projects[0].project.conflicts(with: []).count == 2)
    #expect(plan.projects[0].project.conflicts(with: [], wasTakenOver: true).count == 1)
    var own = Warren_V1_Volume.with { $0.name = "shop_data" }
    #expect(try docker.plan(services, own: [own]).findings.obstacles[0].contains("Warren has volume shop_data"))
    own.services = ["blog_db"]
    let second = try docker.plan(services, own: [own])
    #expect(second.findings.obstacles.isEmpty && second.findings.differences[0].contains("blog_db uses it"))
    #expect(second.volumes.count == 1)
  }

  @Test(arguments: [
    ("volumes: ['data:/data']", "old:/data", "is the volume old"),
    ("volumes: ['/srv/new:/data']", "/srv/old:/data", "is /srv/old"),
    ("volumes: ['/srv/db:/data']", "\(anonymous):/data/rows", "inside another mount"),
    ("volumes: ['data:/data']", "\(anonymous):/data", "is the volume aaaa"),
  ])
  func `A takeover is refused if the Compose file omits a mount`(keys: String, mount: String, words: String) throws {
    let obstacles = try docker.adding("db", mounts: [mount]).plan("db: {image: 'box:1', \(keys)}").findings.obstacles
    #expect(obstacles.count == 1 && obstacles.first?.contains(words) == true)
  }

  @Test func `A takeover is refused if containers mismatch the Compose file or others use its volumes`() throws {
    let services = "db: {image: 'box:1', volumes: ['data:/data']}, app: {image: 'box:1'}"
    let shared = ["\(Self.anonymous):/cache"]
    let cases = [
      (try docker.adding("db", image: "box:2"), "the file says box:1"),
      (try docker.adding("db").adding("app", id: "sha256:2"), "several versions"),
      (try docker.adding("worker"), "not a service in the files"),
      (try docker.adding("db", of: "blog", mounts: ["shop_data:/data"]), "blog-db-1 uses volume shop_data"),
      (try docker.adding("tool", of: nil, mounts: ["/docker/volumes/shop_data/_data:/x"]), "by its path"),
      (try docker.adding("db", host: #""AutoRemove": true"#), "started with --rm"),
      (try docker.adding("db", state: #""Paused": true"#), "is paused"),
      (try docker.adding("db", mounts: shared).adding("app", mounts: shared), "one anonymous volume"),
    ]
    for (docker, words) in cases {
      #expect(try docker.plan(services).findings.obstacles.first?.contains(words) == true, "\(words)")
    }
  }

  @Test func `A takeover warns of a container that reads Docker's volume directory`() throws {
    let docker = try docker.adding("db", mounts: ["shop_data:/data"])
      .adding("backup", of: nil, mounts: ["/docker/volumes:/source:ro"])
    let warnings = try docker.plan("db: {image: 'box:1', volumes: ['data:/data']}").findings.warnings
    #expect(warnings.count == 1 && warnings[0].hasPrefix("backup reads Docker's volumes"))
  }

  @Test func `A takeover keeps stopped services stopped and drops depends_on for stopped or failing services`() throws {
    let docker = try docker.adding("db").adding("app").adding("old", state: #""Running": false"#)
      .adding("sick", state: #""Health": {"Status": "unhealthy"}"#).adding("loop", state: #""Restarting": true"#)
    let others = ["db", "old", "sick", "loop", "new"]
    let plan = try docker.project(
      others.map { "\($0): {image: 'box:1'}, " }.joined() + "app: {image: 'box:1', depends_on: \(others)}")
    #expect(plan.failingServices == ["shop_sick": .unhealthy, "shop_loop": .restarting])
    let request = plan.request(after: TakeoverRecord(stacks: ["shop"]))
    #expect(request.stoppedServices == ["shop_old", "shop_new"])
    #expect(request.documents.services.first { $0.spec.name == "shop_app" }?.spec.startsAfter == ["shop_db"])
  }

  @Test func `Stacks that share a network or a volume, even indirectly, are taken over together`() throws {
    let server = try docker.adding("nginx", of: "proxy", networks: ["web"])
      .adding("app", mounts: ["old:/data"], networks: ["web"]).adding("Cron.1", of: nil, mounts: ["old:/data:ro"])
      .adding("alone", of: nil).adding("idle", of: nil, networks: ["web"], state: #""Running": false"#).server
    #expect(server.groups(of: server.activeStacks).map(\.stacks) == [["alone"], ["cron-1", "shop", "proxy"]])
    #expect(
      server.groups(of: ["proxy"])[0].reasons
        == ["shop shares network web with proxy", "cron-1 shares volume old with shop"])
    #expect(try server.stack(named: "Cron.1") == "cron-1" && server.stack(named: "shop-app-1") == "shop")
  }

  @Test func `A deploy conflicts with a Docker container of another project that writes to the same path`() throws {
    let plan = try docker.adding("db", of: "prod", mounts: ["/srv/db:/data"])
      .project("db: {image: 'box:1', volumes: ['/srv/db:/data']}")
    #expect(plan.project.conflicts(with: []) == ["Docker runs prod-db-1"])
  }

  @Test func `Two services cannot have one container name`() {
    #expect(throws: DocumentError.self) {
      _ = try docker.project("a: {image: x, container_name: db}, b: {image: x, container_name: db}")
    }
  }

  @Test func `A takeover record of version 1 can be decoded`() throws {
    let json = """
      {"version": 1, "stage": "deploying", "volumes": ["a"], "networks": [], "builtImages": {}, "hasDeployed": true,
       "renamedImages": {"web": "localhost/from-docker:1"}, "startedAtSeconds": 1, "containers": [
        {"id": "1", "name": "db", "restartPolicy": "always", "wasRunning": true, "startedAt": "", "rank": 0}]}
      """
    let record = try #require(TakeoverRecord.decode(Data(json.utf8), name: "shop"))
    #expect(record.stage == .deploying && record.containers.map(\.restartPolicy) == ["always"])
    #expect(record.stacks == ["shop"] && record.renamedImages == ["shop": ["web": "localhost/from-docker:1"]])
    #expect(TakeoverRecord.decode(try JSONEncoder().encode(record), name: "other")?.stacks == ["shop"])
    #expect(TakeoverRecord.decode(Data(json.replacing(#"on": 1"#, with: #"on": 3"#).utf8), name: "shop") == nil)
  }
}
