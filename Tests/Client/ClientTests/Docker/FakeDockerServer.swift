import ClusterModel
import Foundation
import WarrenProto

@testable import Deploying
@testable import Manifests
@testable import ProgramSupport
@testable import Takeover

/// Builds a `DockerServer` from documents like those of `docker inspect`.
struct FakeDockerServer {
  static let anonymous = String(repeating: "a", count: 64)

  var server = DockerServer(
    volumes: ["shop_data", "old", anonymous].map { DockerVolume(name: $0, mountpoint: "/docker/volumes/\($0)/_data") },
    root: "/docker")

  /// - Parameters:
  ///   - project: nil for a container of `docker run`.
  ///   - mounts: `SOURCE:TARGET[:ro]`.
  ///   - config: further members of `Config`, as JSON; `host` and `state` likewise.
  func adding(
    _ service: String, of project: String? = "shop", image: String = "box:1", id: String = "sha256:1",
    mounts: [String] = [], networks: [String] = ["bridge"], config: String = "", host: String = "", state: String = ""
  ) throws -> FakeDockerServer {
    func object(_ members: String) throws -> [String: Any] {
      try JSONSerialization.jsonObject(with: Data("{\(members)}".utf8)) as? [String: Any] ?? [:]
    }
    let points = mounts.map { $0.split(separator: ":").map(String.init) }.map { parts -> [String: Any] in
      let isPath = parts[0].hasPrefix("/")
      return [
        "Type": isPath ? "bind" : "volume", isPath ? "Source" : "Name": parts[0], "Destination": parts[1],
        "RW": parts.count == 2,
      ]
    }
    var settings = try object(config)
    var labels = settings["Labels"] as? [String: Any] ?? [:]
    if let project {
      labels["com.docker.compose.project"] = project
      labels["com.docker.compose.service"] = service
    }
    settings["Labels"] = labels
    settings["Image"] = image
    let name = project.map { "\($0)-\(service)-1" } ?? service
    let document: [String: Any] = [
      "Id": name, "Name": "/\(name)", "Image": id, "Mounts": points, "Config": settings, "HostConfig": try object(host),
      "NetworkSettings": ["Networks": Dictionary(uniqueKeysWithValues: networks.map { ($0, [String: String]()) })],
      "State": try object(state).merging(["Running": true, "StartedAt": ""]) { own, _ in own },
    ]
    let json = Array(try JSONSerialization.data(withJSONObject: [document]))
    var result = self
    result.server.containers += try DockerContainer.list(json)
    result.server.details[name] = try DockerObject(json: json).items[0]
    return result
  }

  func withImage(config: String) throws -> FakeDockerServer {
    var result = self
    result.server.details["sha256:1"] = try DockerObject(json: Array(#"{"Config": {\#(config)}}"#.utf8))
    return result
  }

  func project(_ services: String, named name: String = "shop", top: String = "volumes: {data: }") throws -> ProjectPlan
  {
    let source = DocumentSource(name: "compose.yaml", directory: "/", text: "{services: {\(services)}, \(top)}")
    let documents = try DocumentReader.system.readStack(name, from: [source])
    return try ProjectPlan(ProjectSource(request: DeployRequest(documents: documents)), in: server)
  }

  func plan(_ services: String, own: [Warren_V1_Volume] = []) throws -> TakeoverPlan {
    TakeoverPlan([try project(services)], in: server, own: own)
  }
}
