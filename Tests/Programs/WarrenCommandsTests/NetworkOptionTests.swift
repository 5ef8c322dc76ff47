import ArgumentParser
import ClusterModel
import Testing

@testable import ClientCommands
@testable import ClientKit
@testable import Manifests
@testable import WarrenCommands

@Suite struct NetworkOptionTests {
  private func create(_ arguments: String...) async throws -> ServiceSpec {
    let command = try await WarrenCommand.asyncParseAsRoot(
      ["service", "create", "web", "--image", "nginx"] + arguments)
    let spec = try #require(command as? ServiceCreate).spec()
    try spec.validate()
    return spec
  }

  private func networks(of spec: ServiceSpec, after arguments: String...) async throws -> [String] {
    var spec = spec
    try #require(try await WarrenCommand.asyncParseAsRoot(["service", "update", "web"] + arguments) as? ServiceUpdate)
      .applyFields(to: &spec)
    return spec.task.memberships.map(\.name)
  }

  @Test func bridgeIsTheDefaultNetworkAndHostIsAMode() async throws {
    #expect(try await create("--network", "bridge") == create())
    let host = try await create("--network", "host").task
    #expect(host.network == .host)
  }

  @Test func aServiceUpdateAddsAndRemovesNetworksButNotTheLastOne() async throws {
    let (plain, back) = (try await create(), try await create("--network", "back"))
    #expect(try await networks(of: plain, after: "--network-add", "back") == ["default", "back"])
    #expect(try await networks(of: plain, after: "--network-rm", "default", "--network-add", "back") == ["back"])
    #expect(try await networks(of: back, after: "--network-rm", "back", "--network-add", "front") == ["front"])
    await #expect(throws: WarrenError.self) { try await networks(of: plain, after: "--network-rm", "default") }
  }

  @Test(arguments: [
    ["--network", "host", "--network", "back"], ["--network", "none", "--publish", "80:80"],
    ["--network", "a b", "--replicas", "1"],
    ["--network-alias", "a..b", "--replicas", "1"], ["--publish", "127.0.0.1:80:80,mode=mesh", "--replicas", "1"],
    ["--publish", "80:80,mode=everywhere", "--replicas", "1"],
  ])
  func invalidOrContradictoryNetworkOptionsAreRefused(_ words: [String]) async {
    await #expect(throws: (any Error).self) { try await create(words[0], words[1], words[2], words[3]) }
  }

  @Test func composeNetworksAndAliasesEndUpInTheServiceSpecs() throws {
    let text = """
      services:
        app:
          image: app
          networks: {default: , back: {aliases: [api]}, proxy: }
          ports: [{target: 80, published: 8088, mode: ingress}]
        plain: {image: app, networks: [default]}
      networks:
        back: {internal: true, driver: overlay}
        proxy: {external: true, name: edge}
      """
    let reader = DocumentReader(environment: { _ in nil }, readFile: { _ in nil })
    let set = try reader.read([DocumentSource(name: "compose.yaml", directory: ".", text: text)])
    #expect(set.unsupported.isEmpty && set.networks.map(\.name) == ["back"] && set.networks[0].isInternal)
    let (app, plain) = (set.services[0].spec.task, set.services[1].spec.task)
    #expect(app.networks == [.init(name: "default"), .init(name: "back", aliases: ["api"]), .init(name: "edge")])
    #expect(app.ports.map(\.isMesh) == [true] && plain.networks.isEmpty)
  }
}
