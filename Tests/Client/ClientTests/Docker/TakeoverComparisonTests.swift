import ClusterModel
import Testing

@testable import Manifests
@testable import Takeover

struct TakeoverComparisonTests {
  private static let port = #""PortBindings": {"80/tcp": [{"HostIp": "127.0.0.1", "HostPort": "8010"}]}"#

  /// Each row has Docker's `Config` and `HostConfig`, a matching file, a differing file, and the key that differs.
  @Test(arguments: [
    (#""Env": ["KEY=s3cret"]"#, "", "environment: [KEY=s3cret]", "environment: [KEY]", "variable KEY"),
    (#""Env": ["KEY=s3cret"]"#, "", "environment: [KEY=s3cret]", "environment: [KEY=other]", "variable KEY"),
    (#""User": "1000""#, "", "user: '1000'", "user: '0'", "user"),
    (#""Cmd": ["a", "$b"]"#, "", "command: [a, $$b]", "command: [a]", "command"),
    (#""Labels": {"rule": "Host(a)"}"#, "", "labels: [rule=Host(a)]", "labels: [rule=Host()]", "label rule"),
    (#""StopTimeout": 300"#, "", "stop_grace_period: 5m", "init: false", "stop_grace_period"),
    (#""StopSignal": "SIGINT""#, "", "stop_signal: INT", "init: false", "stop_signal"),
    ("", #""Tmpfs": {"/t": "size=2m"}"#, "tmpfs: '/t:size=2m'", "tmpfs: /t", "mount /t"),
    ("", port, "ports: ['127.0.0.1:8010:80']", "ports: ['8010:80']", "ports"),
    ("", #""Privileged": false"#, "privileged: false", "privileged: true", "privileged"),
    ("", #""CapDrop": ["CAP_NET_RAW"]"#, "cap_drop: [NET_RAW]", "cap_drop: []", "cap_drop"),
    ("", #""ReadonlyRootfs": true"#, "read_only: true", "read_only: false", "read_only"),
    ("", #""Memory": 67108864"#, "mem_limit: 64m", "mem_limit: 1g", "mem_limit"),
    ("", #""RestartPolicy": {"Name": "always"}"#, "restart: unless-stopped", "restart: 'no'", "restart"),
    ("", #""Tmpfs": {"/scratch": ""}"#, "tmpfs: /scratch", "tmpfs: []", "mount /scratch"),
  ])
  func `A takeover names a mismatched key without its value`(row: (String, String, String, String, String)) throws {
    let (config, host, same, other, key) = row
    let docker = try FakeDockerServer().adding("db", config: config, host: host)
    #expect(try docker.project("db: {image: 'box:1', \(same)}").findings.differences == [])
    #expect(
      try docker.project("db: {image: 'box:1', \(other)}").findings.differences
        == ["Docker's shop-db-1 differs from the files in: \(key)"])
  }

  @Test func `A limit that Docker discarded for lack of kernel support is no difference`() throws {
    var docker = try FakeDockerServer().adding("db", host: #""Memory": 0, "MemorySwap": -1"#)
    docker.server.discardedLimits = ["mem_limit"]
    #expect(try docker.project("db: {image: 'box:1', mem_limit: 64m}").findings.differences == [])
    #expect(
      try docker.project("db: {image: 'box:1', mem_limit: 64m, pids_limit: 9}").findings.differences
        == ["Docker's shop-db-1 differs from the files in: pids_limit"])
  }

  @Test func `A takeover reports a different mount source and a manually connected network`() throws {
    let docker = try FakeDockerServer().adding("db", mounts: ["/srv/a:/conf:ro"], networks: ["shop_default", "web"])
    #expect(
      try docker.project("db: {image: 'box:1', volumes: ['/srv/b:/conf:ro']}").findings.differences
        == ["Docker's shop-db-1 differs from the files in: alias db in web, mount /conf, network web"])
  }

  @Test func `A takeover reports a secret and network settings that differ from the files`() throws {
    var docker = try FakeDockerServer().adding("db", networks: ["shop_default"])
    docker.server.files["shop-db-1"] = ["/run/secrets/key": Array("real".utf8)]
    let options = #"{"Internal": true, "Options": {"com.docker.network.bridge.host_binding_ipv4": "127.0.0.1"}}"#
    docker.server.networks["shop_default"] = try DockerObject(json: Array(options.utf8))
    let plan = try docker.project("db: {image: 'box:1', secrets: [key]}", top: "secrets: {key: {content: changeme}}")
    #expect(
      plan.findings.differences == [
        "Docker's shop-db-1 differs from the files in: file /run/secrets/key",
        "Docker's network shop_default differs from the files in: internal, host_binding_ipv4",
      ])
  }

  @Test func `A takeover reports an environment value that Warren would expand as a template`() throws {
    let docker = try FakeDockerServer().adding("db", config: #""Env": ["A={{.Node.ID}}", "B={{.Name}}"]"#)
    #expect(
      try docker.project("db: {image: 'box:1', environment: ['A={{.Node.ID}}', 'B={{.Name}}']}").findings.differences
        == ["Docker's shop-db-1 differs from the files in: the placeholder in variable A"])
  }

  @Test func `Standalone containers joined by --link or network_mode are grouped, and block a takeover`() throws {
    let server = try FakeDockerServer().adding("db", of: nil).adding("app", of: nil, host: #""Links": ["/db:/app/db"]"#)
      .adding("tor", of: nil, networks: [], host: #""NetworkMode": "container:db""#).server
    #expect(server.groups(of: ["db"]).map(\.stacks) == [["db", "app", "tor"]])
    let linked = try ProjectPlan(ProjectSource(finding: "app", in: server, orIn: "/nowhere"), in: server)
    #expect(linked.findings.obstacles.first?.contains("by --link") == true)
    let error = #expect(throws: WarrenError.self) { try ProjectSource(finding: "tor", in: server, orIn: "/nowhere") }
    #expect(error?.message.contains("uses the network of db") == true)
  }

  @Test(arguments: ["", ", user: app, command: serve, environment: [A=image]"])
  func `A takeover finds no difference whether or not a file repeats the image's defaults`(keys: String) throws {
    let defaults = #""User": "app", "Cmd": ["serve"], "Env": ["A=image"], "Labels": {"vendor": "x"}"#
    let docker = try FakeDockerServer().withImage(config: defaults).adding("db", config: defaults)
    #expect(try docker.project("db: {image: 'box:1'\(keys)}").findings.differences == [])
  }

  @Test func `The Compose file generated for a container preserves values that need quoting`() throws {
    let values = ["A=$HOME ${x}", "B=no", "C=a: b #c", "D=two\nlines \"ü\""]
    let server = try FakeDockerServer().adding(
      "Notes", of: nil, mounts: ["old:/data", "\(FakeDockerServer.anonymous):/cache"], networks: ["bridge", "web"],
      config: #""Env": \#(values), "Cmd": ["no", "010", "~", ""]"#,
      host: #""PortBindings": {"22/tcp": [{"HostPort": "22"}]}"#
    ).server
    let source = try ProjectSource(finding: "notes", in: server, orIn: "/nowhere")
    #expect(source.newFile?.path == "/nowhere/notes/compose.yaml")
    let spec = source.request.documents.services[0].spec
    #expect(spec.containerName == "Notes" && spec.task.container.env == values)
    #expect(spec.task.container.args == ["no", "010", "~", ""] && spec.task.ports.map(\.hostPort) == [22])
    #expect(Set(spec.task.networks.map(\.name)) == ["notes_default", "web"])
    let plan = try ProjectPlan(source, in: server)
    #expect(plan.findings.differences.isEmpty && plan.findings.obstacles.isEmpty && plan.volumes.count == 2)
  }

  @Test func `A takeover reports a container setting that Warren does not support`() throws {
    let server = try FakeDockerServer().adding("gpu", of: nil, host: #""Runtime": "runsc""#).server
    let source = try ProjectSource(finding: "gpu", in: server, orIn: "/nowhere")
    #expect(source.request.documents.unsupported.count == 1)
  }

  @Test func `A container keeps its GPUs in a takeover`() throws {
    let server = try FakeDockerServer().adding("gpu", of: nil, host: #""DeviceRequests": [{"Count": -1}]"#).server
    let source = try ProjectSource(finding: "gpu", in: server, orIn: "/nowhere")
    #expect(source.request.documents.services.map(\.spec.task.container.devices) == [["nvidia.com/gpu=all"]])
  }
}
