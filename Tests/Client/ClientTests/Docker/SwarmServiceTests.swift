import ClusterModel
import Foundation
import Testing

@testable import Manifests
@testable import Takeover

/// How a takeover reads, compares and changes a service of Swarm.
struct SwarmServiceTests {
  private func service(
    container: String = "", mode: String = #""Replicated": {"Replicas": 2}"#, ports: String = "",
    state: String = "running"
  ) throws -> SwarmService {
    let spec = """
      {"Name": "s_a", "Labels": {"com.docker.stack.namespace": "s"}, "Mode": {\(mode)}, "Future": 9007199254740993,
       "TaskTemplate": {"ContainerSpec": {"Image": "box:1@sha256:\(String(repeating: "0", count: 64))", "Init": true \(container)},
                        "Placement": {"Constraints": ["node.role==worker"]}},
       "EndpointSpec": {"Ports": [\(ports)]}}
      """
    let object = { (json: String) in try DockerObject(json: Array(json.utf8)) }
    let desired = state == "running" ? state : "shutdown"
    return SwarmService(
      try object(#"{"ID": "id", "ServiceStatus": {"DesiredTasks": 1}, "Endpoint": {"Ports": [\#(ports)]}}"#),
      spec: try SwarmSpec(JSONSerialization.jsonObject(with: Data(spec.utf8))),
      tasks: [
        try object(#"{"NodeID": "x", "Slot": 1, "DesiredState": "\#(desired)", "Status": {"State": "\#(state)"}}"#)
      ],
      nodes: ["x": "n1"])
  }

  private func findings(_ keys: String, _ actual: SwarmService, image: String = "box:1") throws -> TakeoverFindings {
    let text = "{services: {a: {image: '\(image)', \(keys)}}, volumes: {data: , other: }}"
    let set = try DocumentReader.system.readStack(
      "s", from: [DocumentSource(name: "s.yml", directory: "/srv", text: text)])
    return SwarmComparison(declared: set.services[0], actual: actual, networks: ["s_default"], localNode: nil).findings
  }

  private let port = #"{"PublishedPort": 80, "TargetPort": 8080, "Protocol": "tcp"}"#

  @Test func `A stopped spec has no replica and no port, and keeps every other field exactly`() throws {
    let stopped = try service(ports: port).spec.stopped()
    #expect(stopped.isChangedByTakeover && stopped["EndpointSpec"]["Ports"].items.isEmpty)
    #expect(stopped.json.contains(#""Replicas":0"#) && stopped.json.contains(#""Init":true"#))
    #expect(stopped.json.contains(#""Future":9007199254740993"#))
    let global = try service(mode: #""Global": {}"#).spec.stopped()
    #expect(global["Mode"].entries.map(\.key) == ["Global"])
    #expect(global["TaskTemplate"]["Placement"]["Constraints"].texts.count == 2)
  }

  @Test func `A service whose work has ended is left alone, unless it holds a port`() throws {
    #expect(try service(state: "complete").isLeftAlone && service(mode: #""ReplicatedJob": {}"#).isLeftAlone)
    #expect(try !service().isLeftAlone && !service(ports: port, state: "complete").isLeftAlone)
  }

  @Test func `A record of Swarm has a version that earlier releases refuse`() throws {
    var record = TakeoverRecord(stacks: ["s"])
    record.swarm = SwarmRecord(command: "warren", services: [try service()])
    let decoded = try #require(TakeoverRecord.decode(try JSONEncoder().encode(record), name: "s"))
    #expect(decoded.version == 3 && decoded.swarm?.services.map(\.spec) == record.swarm?.services.map(\.spec))
  }

  @Test func `Differences name keys and no values`() throws {
    let actual = try service(container: #", "Env": ["KEY=s3cret", "BARE"], "User": "www""#, ports: port)
    #expect(try findings("environment: [KEY=s3cret], user: www, ports: ['80:8080']", actual).differences.isEmpty)
    #expect(
      try !findings("environment: [KEY=s3cret], user: www, ports: ['127.0.0.1:80:8080']", actual).differences.isEmpty)
    #expect(
      try findings("environment: [KEY=other]", actual).differences
        == ["Swarm's s_a differs from the files in: user, ports, variable KEY"])
  }

  @Test(
    arguments: [
      ("volume", "s_data", "data:/data", false), ("volume", "s_data", "other:/data", true),
      ("volume", "", "/data", false), ("volume", "", "data:/data", true), ("bind", "/srv/x", "/srv/x:/data", false),
      ("bind", "/srv/x", "/srv/y:/data", true), ("bind", "/srv/x", "./x:/data", true),
    ])
  func `A mount of other data is an obstacle`(type: String, source: String, own: String, isRefused: Bool) throws {
    let actual = try service(
      container: #", "Mounts": [{"Type": "\#(type)", "Source": "\#(source)", "Target": "/data"}]"#)
    #expect(try findings("volumes: ['\(own)']", actual).obstacles.count == (isRefused ? 1 : 0))
  }

  @Test func `Another part of the same volume is an obstacle`() throws {
    let actual = try service(container: #", "Mounts": [{"Type": "volume", "Source": "s_data", "Target": "/data"}]"#)
    let own = "volumes: [{type: volume, source: data, target: /data, volume: {subpath: sub}}]"
    #expect(try findings(own, actual).obstacles.count == 1)
  }

  @Test func `Another image or more power is an obstacle`() throws {
    #expect(try findings("user: ''", service(), image: "box:2").obstacles.count == 1)
    #expect(try findings("privileged: true", service()).obstacles.first?.hasPrefix("s.yml:1:") == true)
  }
}
