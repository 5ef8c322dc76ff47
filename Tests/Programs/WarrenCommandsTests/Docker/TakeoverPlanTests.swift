import ClusterModel
import Foundation
import Testing
import WarrenProto

@testable import ClientCommands
@testable import Manifests
@testable import ProgramSupport

struct TakeoverPlanTests {
  private static let anonymous = String(repeating: "a", count: 64)

  /// - Parameter mounts: `SOURCE:TARGET`.
  private func container(
    _ service: String, of project: String = "shop", image: String = "box:1", id: String = "sha256:1",
    mounts: [String] = []
  ) throws -> DockerContainer {
    let points = mounts.map { $0.split(separator: ":").map(String.init) }.map { parts -> [String: Any] in
      let isPath = parts[0].hasPrefix("/")
      return [
        "Type": isPath ? "bind" : "volume", isPath ? "Source" : "Name": parts[0], "Destination": parts[1], "RW": true,
      ]
    }
    let labels = ["com.docker.compose.project": project, "com.docker.compose.service": service]
    let document: [String: Any] = [
      "Id": "\(project)-\(service)", "Name": "/\(project)-\(service)-1", "Image": id, "Mounts": points,
      "Config": ["Image": image, "Labels": labels] as [String: Any],
      "State": ["Running": true, "StartedAt": ""] as [String: Any],
    ]
    return try DockerContainer.list(Array(JSONSerialization.data(withJSONObject: [document])))[0]
  }

  private func project(_ services: String, _ containers: [DockerContainer]) throws -> DockerProject {
    let source = DocumentSource(
      name: "compose.yaml", directory: "/", text: "{services: {\(services)}, volumes: {data: }}")
    let volumes = ["shop_data", "old", Self.anonymous].map { DockerVolume(name: $0, mountpoint: "/nowhere/\($0)") }
    return DockerProject(
      name: "shop", documents: try DocumentReader.system.readStack("shop", from: [source]), allContainers: containers,
      allVolumes: volumes)
  }

  @Test func `It copies named and anonymous volumes, and stops an application before its database`() throws {
    let found = try project(
      "db: {image: 'box:1', volumes: ['data:/data']}, app: {image: 'box:1', depends_on: [db]}",
      [container("db", mounts: ["shop_data:/data", "\(Self.anonymous):/cache"]), container("app")])
    let plan = TakeoverPlan(found, own: [])
    #expect(plan.obstacles.isEmpty && plan.images.map(\.source) == ["sha256:1"])
    #expect(Set(plan.volumes.map(\.record.name)) == ["shop_data", "shop_db.1-aaaaaaaaaaaa"])
    #expect(plan.containers.sorted(on: \.rank).map(\.name) == ["shop-db-1", "shop-app-1"])
    #expect(found.conflicts(with: []).count == 2)
    let own = Warren_V1_Volume.with { $0.name = "shop_data" }
    #expect(TakeoverPlan(found, own: [own]).obstacles.first?.contains("Warren has volume shop_data") == true)
  }

  @Test(arguments: [
    ("volumes: ['data:/data']", "old:/data", "is the volume old"),
    ("volumes: ['/srv/new:/data']", "/srv/old:/data", "is /srv/old"),
    ("volumes: ['/srv/db:/data']", "\(anonymous):/data/rows", "inside another mount"),
    ("volumes: ['data:/data']", "\(anonymous):/data", "is the volume aaaa"),
  ])
  func `Data that the files would not mount is an obstacle`(keys: String, mount: String, words: String) throws {
    let plan = TakeoverPlan(try project("db: {image: 'box:1', \(keys)}", [container("db", mounts: [mount])]), own: [])
    #expect(plan.obstacles.count == 1 && plan.obstacles.first?.contains(words) == true)
  }

  @Test func `Other images, services and writers are obstacles`() throws {
    let services = "db: {image: 'box:1', volumes: ['data:/data']}, app: {image: 'box:1'}"
    let cases = [
      ([try container("db", image: "box:2")], "the file says box:1"),
      ([try container("db"), try container("app", id: "sha256:2")], "several versions"),
      ([try container("worker")], "not a service in the files"),
      ([try container("db", of: "blog", mounts: ["shop_data:/data"])], "blog-db-1 writes to"),
    ]
    for (containers, words) in cases {
      #expect(TakeoverPlan(try project(services, containers), own: []).obstacles.first?.contains(words) == true)
    }
  }

  @Test func `A variable that differs is named without its value`() throws {
    let plan = TakeoverPlan(try project("db: {image: 'box:1', environment: [KEY=secret]}", [container("db")]), own: [])
    #expect(plan.differences == ["Docker's shop-db-1 has another value of KEY"])
  }

  @Test func `A writer of the same path is a conflict under any project name`() throws {
    let other = try container("db", of: "prod", mounts: ["/srv/db:/data"])
    let found = try project("db: {image: 'box:1', volumes: ['/srv/db:/data']}", [other])
    #expect(found.conflicts(with: []) == ["Docker runs prod-db-1"])
  }

  @Test func `Two services cannot have one container name`() {
    #expect(throws: DocumentError.self) {
      _ = try project("a: {image: x, container_name: db}, b: {image: x, container_name: db}", [])
    }
  }

  @Test func `The record of version 1 is read`() throws {
    let json = """
      {"version": 1, "stage": "deploying", "volumes": ["a"], "networks": [], "builtImages": {}, "hasDeployed": true,
       "renamedImages": {}, "startedAtSeconds": 1, "containers": [
        {"id": "1", "name": "db", "restartPolicy": "always", "wasRunning": true, "startedAt": "", "rank": 0}]}
      """
    let record = try JSONDecoder().decode(TakeoverRecord.self, from: Data(json.utf8))
    #expect(record.stage == .deploying && record.containers.map(\.restartPolicy) == ["always"])
  }
}
