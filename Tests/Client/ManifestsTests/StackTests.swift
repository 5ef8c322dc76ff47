import ClusterModel
import TestKit
import Testing

@testable import ManifestTestKit
@testable import Manifests

@Suite struct StackTests {
  private static let shop = """
    services:
      web:
        image: web
        ports: ["80:80", "[::]:80:80", "127.0.0.1:81:81", {target: 82, published: 82, mode: host}]
        networks: [default, proxy]
        links: ["db:database"]
        environment: {DB: '{{index .Service.Labels "com.docker.stack.namespace"}}_db', PROJECT: $COMPOSE_PROJECT_NAME}
        secrets: [{source: key, target: k, mode: 0400, uid: "5"}]
        configs: [page]
        depends_on: {migrate: {condition: service_completed_successfully}}
      migrate: {image: web}
      db: {image: db, container_name: store, volumes: ["data:/a", "old:/b", /c]}
      debug: {image: web, profiles: [debug], volumes: ["unused:/a"]}
    networks: {proxy: {external: true}}
    volumes: {data: , old: {external: {name: legacy}}, unused: {driver: plugin}}
    secrets: {key: {environment: KEY}}
    configs: {page: {content: "a $$ $KEY", name: page-1}}
    """
  private let documents = Documents(environment: ["KEY": "k"])

  @Test func `A stack's objects are named and labelled as in Swarm`() throws {
    let set = try documents.stack(Self.shop)
    let (web, migrate, db) = (set.services[0].spec, set.services[1].spec, set.services[2].spec)
    #expect(
      set.services.map(\.spec.name) == ["shop_web", "shop_migrate", "shop_db"] && set.disabledServices == ["shop_debug"]
    )
    #expect(
      web.labels == ["com.docker.stack.namespace": "shop"] && set.volumes.map(\.labels) == [web.labels]
        && set.unsupported.isEmpty)
    #expect(set.networks.map(\.name) == ["shop_default"] && set.externals.map(\.name) == ["proxy", "legacy"])
    #expect(
      db.task.networkAliases == ["db", "store", "database"]
        && db.task.container.mounts.map(\.source) == ["shop_data", "legacy", ""])
    #expect(
      web.task.container.env == ["DB=shop_db", "PROJECT=shop"] && web.task.ports.map(\.isMesh) == [true, false, false])
    #expect(web.startsAfterCompletion == ["shop_migrate"] && migrate.task.restart.condition == .none)
    #expect(
      set.secrets.map { "\($0.name)=\(String(decoding: $0.data, as: UTF8.self))" } == ["shop_key=k", "page-1=a $ k"])
    let references = web.task.container.secrets + web.task.container.configs
    #expect(
      references.map { "\($0.target) \($0.uid) \(String($0.mode, radix: 8))" } == [
        "/run/secrets/k 5 400", "/page 0 444",
      ])
  }

  @Test func `A volume plugin is reported as unsupported, and its mount is kept`() throws {
    let set = try documents.stack(Self.shop, profiles: ["debug"])
    #expect(
      set.unsupported.count == 1 && set.services.last?.spec.task.container.mounts.map(\.source) == ["shop_unused"])
  }

  @Test func `Mounting docker.sock in a stack gives Warren's Docker API unless x-warren-host-socket is set`() throws {
    let text = "services: {a: {image: a, expose: [80, 90-99/udp], volumes: ['/run/docker.sock:/tmp/docker.sock:ro']}}"
    let container = try Documents().stack(text).services[0].spec.task.container
    #expect(container.mounts.isEmpty && container.options.dockerAPIPaths == ["/tmp/docker.sock"])
    #expect(container.options.exposedPorts == ["80/tcp", "90/udp"])
    for set in [
      try Documents().stack(text, "services: {a: {x-warren-host-socket: true}}"),
      try Documents().read(("f.yaml", text)),
    ] {
      #expect(
        set.services[0].spec.task.container.mounts.map(\.source) == ["/run/docker.sock"]
          && !set.services[0].spec.task.usesDockerAPI)
    }
  }

  @Test func `A stack's default name is chosen as in Compose`() throws {
    let text = "services: {a: {image: a}}\n"
    #expect(try Documents().stack(text, name: nil, directory: "/srv/_My App.2").stack == "myapp2")
    #expect(try Documents().stack(text + "name: ${X:-file}", name: nil).stack == "file")
    #expect(
      try Documents(files: ["dir/.env": "COMPOSE_PROJECT_NAME=env"]).stack(text + "name: file", name: nil).stack
        == "env")
    #expect(throws: WarrenError.self) { try Documents().stack(text, name: "a b") }
  }

  @Test func `The default Compose files are found in parent directories, with their override`() throws {
    var reader = Documents(files: ["../docker-compose.yml": "", "../compose.override.yaml": ""]).reader
    reader.workingDirectory = "/a/b"
    #expect(try reader.defaultComposeFiles() == ["../docker-compose.yml", "../compose.override.yaml"])
    #expect(throws: WarrenError.self) { try Documents().reader.defaultComposeFiles() }
  }

  @Test func `Later Compose files override, extend, reset and replace earlier values`() throws {
    let base = """
      services:
        a: {image: a, command: [x, y], environment: [A=1, B=1], ports: ["1:1"], volumes: ["/a:/x", "/a:/y"], dns: 10.0.0.1, user: u, cap_add: [CHOWN]}
        b: {image: b}
      """
    let over = """
      services:
        a: {command: [z], environment: {B: 2, C: 2}, ports: !override ["2:2"], volumes: ["/b:/x/"], dns: [10.0.0.2], user: !reset null, cap_add: }
        b: !reset
      """
    let set = try Documents().stack(base, over)
    let task = set.services[0].spec.task
    #expect(
      set.services.count == 1 && task.container.args == ["z"] && task.container.env == ["A=1", "B=2", "C=2"]
        && task.container.user == "")
    #expect(
      task.ports.map(\.hostPort) == [2] && task.container.mounts.map(\.source) == ["/b", "/a"]
        && task.container.capAdd == ["CHOWN"])
    #expect(task.container.options.dns == ["10.0.0.1", "10.0.0.2"])
  }

  @Test func `Included and extended Compose files resolve paths and variables from their own directories`() throws {
    let documents = Documents(files: [
      "dir/common/base.yaml":
        "services: {root: {image: base, volumes: ['./a:/a']}, base: {extends: root, env_file: e}}",
      "dir/common/e": "E=1",
      "dir/db/compose.yaml": "name: no\nservices: {db: {image: 'db:$TAG', volumes: ['../b:/b']}}",
      "dir/db/.env": "TAG=2",
      "dir/loop.yaml": "include: [loop.yaml]",
    ])
    let set = try documents.stack(
      "include: [db/compose.yaml]\nservices: {web: {extends: {file: common/base.yaml, service: base}, depends_on: [db]}}"
    )
    let containers = set.services.map(\.spec.task.container)
    #expect(containers.map(\.image) == ["db:2", "base"] && containers[1].env == ["E=1"])
    #expect(containers.flatMap(\.mounts).map(\.source) == ["/dir/b", "/dir/common/a"])
    for text in ["include: [loop.yaml]", "services: {a: {extends: b}, b: {extends: a}}"] {
      #expect(#expect(throws: DocumentError.self) { try documents.stack(text) }?.message.contains("cycle") == true)
    }
  }

  /// Returns a Compose file with random variables and mounts in a random syntax, and the values that it declares.
  private func randomFile(_ random: inout SeededGenerator) -> (
    text: String, env: [String: String], mounts: [String: String]
  ) {
    func pairs(_ keys: [String], _ values: [String]) -> [(String, String)] {
      keys.shuffled(using: &random).prefix(Int.random(in: 0...3, using: &random)).map {
        ($0, values.randomElement(using: &random) ?? "")
      }
    }
    let (env, mounts) = (
      pairs(["A", "B", "C", "D"], ["1", "a=b", "$$x", "#", ""]), pairs(["/x", "/y", "/z"], ["/a", "/b"])
    )
    let list = "[\(env.map { "'\($0)=\($1)'" }.joined(separator: ","))]"
    let mapping = "{\(env.map { "\($0): '\($1)'" }.joined(separator: ","))}"
    let volumes = mounts.map { "'\($1):\($0)'" }.joined(separator: ",")
    return (
      "services: {a: {image: a, environment: \(Bool.random(using: &random) ? list : mapping), volumes: [\(volumes)]}}",
      Dictionary(uniqueKeysWithValues: env).mapValues { $0.replacing("$$", with: "$") },
      Dictionary(uniqueKeysWithValues: mounts)
    )
  }

  @Test(arguments: 1...100 as ClosedRange<UInt64>)
  func `Merging Compose files keeps each key's last value and survives a round trip`(seed: UInt64) throws {
    var random = SeededGenerator(seed: seed)
    let files = (1...3).map { _ in randomFile(&random) }
    let sources = files.map { DocumentSource(name: "f.yaml", directory: "dir", text: $0.text) }
    let spec = try Documents().reader.readStack("shop", from: sources).services[0].spec
    let container = spec.task.container
    #expect(
      Dictionary(uniqueKeysWithValues: container.env.map(\.keyAndValue))
        == files.reduce([:]) { $0.merging($1.env) { $1 } })
    #expect(
      Dictionary(uniqueKeysWithValues: container.mounts.map { ($0.target, $0.source) })
        == files.reduce([:]) { $0.merging($1.mounts) { $1 } })
    #expect(try Documents().reader.readStack("shop", from: sources + sources).services[0].spec == spec)
    #expect(try Documents().stack(try Documents().reader.mergedJSON("shop", from: sources)).services[0].spec == spec)
  }

  @Test(arguments: 1...100 as ClosedRange<UInt64>) func `Nested variables expand as in a shell`(seed: UInt64) throws {
    var random = SeededGenerator(seed: seed)
    let values = ["SET": "$v}", "EMPTY": ""]
    func expression(_ depth: Int) throws -> (text: String, value: String) {
      let name = try #require(["SET", "EMPTY", "UNSET"].randomElement(using: &random))
      let op = try #require([":-", "-", ":+", "+", "", "text"].randomElement(using: &random))
      if op == "text" || depth == 0 {
        return try #require([("$$", "$"), ("{a}", "{a}"), ("$1", "$1"), (": -", ": -")].randomElement(using: &random))
      }
      if op.isEmpty { return ("${\(name)}", values[name] ?? "") }
      let (left, right) = (try expression(depth - 1), try expression(depth - 1))
      let isSet = values[name].map { !op.hasPrefix(":") || !$0.isEmpty } ?? false
      let word = left.value + right.value
      return (
        "${\(name)\(op)\(left.text)\(right.text)}",
        op.hasSuffix("+") ? (isSet ? word : "") : isSet ? values[name] ?? "" : word
      )
    }
    let (text, value) = try expression(4)
    #expect(try ComposeVariables { values[$0] }.expand(text) { _ in } == value, "\(text)")
  }
}
