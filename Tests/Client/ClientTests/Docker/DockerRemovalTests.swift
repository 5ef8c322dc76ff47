import ClusterModel
import Foundation
import NIOCore
import RegistryHosts
import Testing

@testable import Manifests
@testable import Takeover

struct DockerRemovalTests {
  private static let socket = "volumes: ['/var/run/docker.sock:/var/run/docker.sock']"

  private func read(_ service: String, top: String = "") throws -> DocumentSet {
    let source = DocumentSource(name: "compose.yaml", directory: "/", text: "{services: {a: {\(service)}}, \(top)}")
    return try DocumentReader.system.readStack("s", from: [source])
  }

  @Test(
    arguments: [
      ("image: 'traefik:v3', \(socket)", nil), ("image: own, \(socket)", nil), ("image: amir20/dozzle", nil),
      ("image: 'ghcr.io/amir20/dozzle:v8', \(socket)", "docker_logs: true"),
      ("image: amir20/dozzle, \(socket), x-warren: {docker_logs: true}", nil),
      ("image: offen/docker-volume-backup, \(socket)", "warren backup add"),
      ("image: nextcloud/all-in-one, \(socket)", "stay on Docker"),
    ] as [(String, String?)])
  func `A deploy and a takeover give a known tool the same verdict`(service: String, advice: String?) throws {
    let set = try read(service)
    let need = DockerRemoval.need(of: try #require(set.services.first).spec, dockerRoot: "/docker")
    for texts in [set.warnings.map(\.message), need.map { [$0] } ?? []] {
      #expect(texts.map { $0.contains(advice ?? "") } == (advice == nil ? [] : [true]))
    }
  }

  @Test(arguments: ["\(socket), x-warren-host-socket: true", "volumes: ['/docker/volumes/a/_data:/a']"])
  func `A mount of Docker's own socket or directory needs Docker`(mount: String) throws {
    let spec = try #require(try read("image: own, \(mount)").services.first).spec
    #expect(DockerRemoval.need(of: spec, dockerRoot: "/docker")?.hasPrefix("s_a mounts") == true)
  }

  @Test(
    arguments: [
      ("image: containrrr/watchtower, environment: {DOCKER_HOST: 'tcp://proxy:2375'}", "warren stack update"),
      ("image: amir20/dozzle, environment: {DOCKER_HOST: 'tcp://proxy:2375'}", nil),
      ("image: google/cadvisor, volumes: ['/var/run:/var/run']", "in /var/run"),
      ("image: own, volumes: ['/var/run:/var/run']", nil),
    ] as [(String, String?)])
  func `A known tool that reaches Docker in another way gets a verdict`(service: String, advice: String?) throws {
    let need = DockerRemoval.need(of: try #require(try read(service).services.first).spec, dockerRoot: "/docker")
    #expect(need.map { $0.contains(advice ?? "") } == advice.map { _ in true })
  }

  @Test func `The manual has each tool's verdict`() throws {
    let root = try #require(#filePath.split(separator: "/Tests/").first)
    let rows = try String(contentsOfFile: "\(root)/docs/reference/docker-api.md", encoding: .utf8).split(
      separator: "\n")
    for tool in SocketTool.all {
      let verdict =
        switch tool.verdict {
        case .works: "works"
        case .needsLogs: "needs `docker_logs`"
        case .builtIn(let command): "use `\(command)`"
        case .needsDocker: "needs Docker"
        case .needsOwnDocker: "needs [a Docker of its own]"
        case .worksBeside(let command): "needs no socket; or use `\(command)`"
        }
      #expect(rows.contains { $0.hasPrefix("| \(tool.name) | \(verdict)") }, "\(tool.name)")
    }
  }

  @Test func `Docker's mirrors and insecure registries become files that Warren reads`() async throws {
    let etc = "\(FileManager.default.temporaryDirectory.path)/warren-etc-\(UUID())"
    defer { try? FileManager.default.removeItem(atPath: etc) }
    let info = #"""
      {"HttpsProxy": "http://proxy:3128", "RegistryConfig": {"Mirrors": ["https://mirror.test/"],
        "InsecureRegistryCIDRs": ["127.0.0.0/8", "10.0.0.0/8", "fd00::/8"],
        "IndexConfigs": {"docker.io": {"Secure": true}, "nas:5000": {"Secure": false}}}}
      """#
    let images = ["10.0.0.2:5000", "127.0.0.1:5000", "192.0.2.1", "four.test", "six.test", "far.test", "gone.test"]
    let addresses = ["four.test": "10.1.2.3", "six.test": "fd00::1", "far.test": "11.0.0.1"]
    let access = await RegistryAccess(
      info: try DockerObject(json: Array(info.utf8)), images: images.map { "\($0)/app" }, etc: etc
    ) { host in [try? SocketAddress(ipAddress: addresses[host] ?? host, port: 0)].compactMap(\.self) }
    try #require(access.lines.count == 5 && access.advice.count == 2)
    #expect(access.advice[0].contains("gone.test") && access.advice[1].contains("HTTPS_PROXY=http://proxy:3128"))
    try await access.write(on: .local)
    #expect(access.lines.isEmpty)
    let hosts = HostDirectories(["\(etc)/containerd/certs.d"])
    for registry in ["nas:5000", "10.0.0.2:5000", "four.test", "six.test"] {
      #expect(try hosts.endpoints(for: registry).map(\.scheme) == [.https, .http])
    }
    #expect(try hosts.endpoints(for: "docker.io").map(\.authority) == ["mirror.test", "registry-1.docker.io"])
  }

  @Test func `An unsupported key in the files does not hide another that only Docker has`() throws {
    let docker = try FakeDockerServer().adding("db", host: #""UTSMode": "host", "CpusetCpus": "0""#)
    let differences = try docker.project("db: {image: 'box:1', uts: host}").findings.differences
    #expect(differences.map { $0.contains("cpuset") } == [true])
  }

  @Test(arguments: [("192.168.1.5", 1), ("172.20.0.5", 0)])
  func `A fixed address on an external network gets a warning if it may be the LAN's`(address: String, count: Int)
    throws
  {
    let set = try read(
      "image: a, networks: {lan: {ipv4_address: \(address)}}", top: "networks: {lan: {external: true}}")
    #expect(set.warnings.count == count)
  }
}
