import ClusterModel
import Foundation
import Testing

@testable import Deploying
@testable import Manifests
@testable import ProgramSupport
@testable import Takeover

final class TakeoverSurroundingsTests {
  private let directory = FileManager.default.temporaryDirectory.path.realPath + "/takeover-\(UUID())"

  deinit { try? FileManager.default.removeItem(atPath: directory) }

  private func write(_ text: String, to name: String) throws {
    let file = URL(filePath: "\(directory)/\(name)")
    try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
    try Data(text.utf8).write(to: file)
  }

  private func labels(_ values: [String: String]) -> String {
    let members = values.map { #""com.docker.compose.\#($0)": "\#($1)""# }
    return #""Labels": {\#(members.joined(separator: ", "))}"#
  }

  private func addressFindings(_ keys: String, mounts: [String] = []) throws -> [String] {
    var docker = try FakeDockerServer().adding("app", mounts: mounts)
    for (name, driver, subnet) in [("bridge", "bridge", "172.17.0.0/16"), ("lan", "macvlan", "192.168.1.0/24")] {
      let json = #"{"Driver": "\#(driver)", "IPAM": {"Config": [{"Subnet": "\#(subnet)"}]}}"#
      docker.server.networks[name] = try DockerObject(json: Array(json.utf8))
    }
    let top = "networks: {default: {ipam: {config: [{subnet: 172.17.0.0/16}]}}}"
    let project = try docker.project("app: {image: 'box:1', \(keys)}", top: top).project
    let change = AddressChange(of: [project], in: docker.server, to: try IPv4Subnet("10.72.0.0/13"))
    #expect(change.line?.contains("10.72.0.0/13 in place of 172.17.0.0/16") == true)
    let service = project.documents.services[0]
    return change.findings(in: SettingText.all(of: service, in: project), of: service.spec)
  }

  @Test(arguments: [
    ("environment: ['A=127.0.0.1,172.16.0.0/12']", "172.16.0.0/12 in variable A; add Warren's range 10.72.0.0/13"),
    ("environment: ['A=db://me:s3cret@172.17.0.1:5432/1']", "172.17.0.1 in variable A; this machine has"),
    ("command: 'serve --allow 172.16.0.0 255.240.0.0'", "172.16.0.0 255.240.0.0 in the command; add"),
    ("labels: ['allow=172.17.*']", "172.17.* in label allow; add"),
    ("extra_hosts: ['db:172.17.0.9']", "172.17.0.9 in extra_hosts; write the container's name"),
    ("ports: ['172.17.0.1:80:80']", "172.17.0.1 in ports; publish on another address"),
  ])
  func `A takeover reports each setting that contains an IP address from Docker`(keys: String, words: String) throws {
    let findings = try addressFindings(keys)
    #expect(findings.count == 1 && findings.first?.contains(words) == true, "\(findings)")
    #expect(!findings.joined().contains("s3cret"))
  }

  @Test(arguments: [
    "environment: ['A=172.16.0.0/12 10.0.0.0/8']", "environment: ['A=172.17.0.1,10.72.0.0/13']",
    "environment: [A=192.168.1.7, B=172.20.0.1, C=1.172.17.0.1, D=172.17.0.1000, E=172.17]",
    "environment: [A=172.17.0.5], networks: {default: {ipv4_address: 172.17.0.5}}",
  ])
  func `A takeover does not warn about IP addresses that will still work under Warren`(keys: String) throws {
    #expect(try addressFindings(keys) == [])
  }

  @Test func `A takeover finds Docker addresses in mounted configuration, but not in logs or comments`() throws {
    try write("allow 172.16.0.0/12;\nallow 10.0.0.0/8;\n# 172.17.0.2\nproxy_pass 172.17.0.1;", to: "sites/a.conf")
    for name in ["access.log", "logs/day.json", "upload.txt"] { try write("172.17.0.3", to: name) }
    let findings = try addressFindings("init: false", mounts: ["\(directory):/conf"])
    #expect(findings.count == 1 && findings.first?.contains("172.17.0.1 in \(directory)/sites/a.conf:4;") == true)
  }

  @Test(arguments: [
    ("host all all 172.16.0.0/12 scram-sha-256\nhost all all 0.0.0.0/0 reject", 1),
    ("allow 172.16.0.0/12; deny all;\nset_real_ip_from 10.0.0.0/8;", 1),
    ("allow 172.16.0.0/12;\n  allow 10.72.0.0/13; # Warren", 0),
    ("[\n\"172.16.0.0/12\",\n\"10.72.0.0/13\"\n]", 0),
  ])
  func `An allowlist with Docker's subnet is reported unless it has Warren's too`(text: String, count: Int) throws {
    try write(text, to: "a.conf")
    #expect(try addressFindings("init: false", mounts: ["\(directory):/conf"]).count == count)
  }

  @Test func `A takeover finds Docker addresses in a short writable file without an extension`() throws {
    try write("allow 172.16.0.0/12;", to: "default")
    try write(String(repeating: "172.17.0.3\n", count: 2000), to: "visitors")
    let findings = try addressFindings("init: false", mounts: ["\(directory):/sites"])
    #expect(findings.count == 1 && findings.first?.contains("\(directory)/default:1;") == true)
  }

  @Test func `A takeover's plan lists the Compose files in Docker's labels if one is missing`() throws {
    let config = labels(["project.working_dir": "\(directory)/base", "project.config_files": "../base/a.yml,b.yml"])
    let server = try FakeDockerServer().adding("db", config: config).server
    let line = try ProjectSource(finding: "shop", in: server, orIn: "/nowhere").newFileLine(in: server)
    #expect(line?.contains("was found (../base/a.yml,b.yml)") == true)
  }

  @Test(arguments: [
    ("a.yml,b.yml", ["/srv/shop/a.yml", "/srv/shop/b.yml"]),
    ("shop/a.yml,common/b.yml", ["/srv/shop/a.yml", "/srv/common/b.yml"]),
    ("../a.yml,../b.yml", ["/srv/shop/a.yml", "/srv/shop/b.yml"]),
    ("../shop/a.yml,../b.yml", ["/srv/shop/a.yml", "/srv/b.yml"]),
    ("deploy/a.yml", ["/srv/shop/deploy/a.yml"]), ("/etc/a.yml", ["/etc/a.yml"]),
  ])
  func `Relative file paths in Compose v1 labels resolve to absolute paths`(label: String, files: [String]) throws {
    let config = labels(["project.working_dir": "/srv/shop", "project.config_files": label])
    #expect(try FakeDockerServer().adding("db", config: config).server.containers[0].composeFiles == files)
  }

  @Test(arguments: ["docker-compose.yml", "compose.override.yaml", "docker-compose.prod.yml"])
  func `A takeover refuses to generate a Compose file next to an unrelated Compose file`(name: String) throws {
    try write("services: {other: {image: x}}", to: "shop/\(name)")
    let server = try FakeDockerServer().adding("db").server
    let error = #expect(throws: WarrenError.self) { try ProjectSource(finding: "shop", in: server, orIn: directory) }
    #expect(error?.message.contains("shop/\(name) exists") == true)
  }

  @Test func `A takeover infers the owner's home directory from Docker's mounts`() throws {
    try write("services: {db: {image: 'box:1', env_file: ~/db.env, volumes: ['~/app:/d']}}", to: "shop/compose.yaml")
    try write("", to: "alice/db.env")
    let config = labels(["project.working_dir": "\(directory)/shop", "project.config_files": "compose.yaml"])
    let server = try FakeDockerServer().adding("db", mounts: ["\(directory)/alice/app:/d"], config: config).server
    let plan = try ProjectPlan(ProjectSource(finding: "shop", in: server, orIn: "/nowhere"), in: server)
    #expect(plan.findings.obstacles == [] && plan.findings.differences == [])
    #expect(plan.source.foreignHome == "\(directory)/alice")
  }

  @Test func `A project that is taken over without its files keeps its start order`() throws {
    let config = labels(["depends_on": "db:service_healthy:false,gone:service_started:false"])
    let server = try FakeDockerServer().adding("app", config: config).adding("db").server
    let plan = try ProjectPlan(ProjectSource(finding: "shop", in: server, orIn: "/nowhere"), in: server)
    #expect(plan.project.documents.services.map(\.spec.startsAfter) == [["shop_db"], []])
    #expect(plan.containers.filter { $0.isAwaitedHealthy == true }.map(\.name) == ["shop-db-1"])
  }

  @Test func `A takeover reports a custom MAC address that appears only in dockerd's state files`() throws {
    var server = try FakeDockerServer().adding("pi", of: nil).server
    let json = #"{"NetworkSettings": {"Networks": {"bridge": {"DesiredMacAddress": "02:00:00:00:00:01"}}}}"#
    server.storedConfigs["pi"] = try DockerObject(json: Array(json.utf8))
    let unsupported = try ProjectSource(finding: "pi", in: server, orIn: "/nowhere").request.documents.unsupported
    #expect(unsupported.count == 1 && unsupported.first?.message.contains("mac_address") == true)
  }

  @Test(arguments: [([], []), (["NVIDIA_VISIBLE_DEVICES=1"], ["nvidia.com/gpu=1"])])
  func `A takeover grants only the GPUs in NVIDIA_VISIBLE_DEVICES`(variables: [String], devices: [String]) throws {
    let docker = try FakeDockerServer()
      .adding("app", of: nil, config: #""Env": \#(variables)"#, host: #""Runtime": "nvidia""#)
    let source = try ProjectSource(finding: "app", in: docker.server, orIn: "/nowhere")
    #expect(source.request.documents.services[0].spec.task.container.devices == devices)
  }
}
