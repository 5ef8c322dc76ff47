import ClusterModel
import Foundation
import HostNetwork
import NIOConcurrencyHelpers
import TestKit
import Testing

@testable import Worker

/// Needs root, iproute2, nftables, python3 and busybox-static.
@Suite(.serialized, .timeLimit(.minutes(10))) struct NetworkReconcilerTests {
  @discardableResult
  private func prepare(
    _ container: TaskContainer, by reconciler: NetworkReconciler, owner: TaskContainer? = nil,
    progress: @escaping @Sendable (String) -> Void = { _ in }
  ) async throws -> ContainerInputs.Network {
    var request = ContainerRequest(container: container, progress: progress)
    request.inputs.networkOwner = owner
    var network: ContainerInputs.Network?
    let created = try await reconciler.prepare(request) { inputs in
      network = inputs.network
      return CreatedContainer(address: "")
    }
    #expect(created.address == (container.task.spec.network == .bridge ? container.task.status.address : ""))
    return try #require(network)
  }

  /// Runs `body` while a server answers in the namespace of the container `web`.
  private func serving(on node: NetworkReconcilerFixture, _ body: () async throws -> Void) async throws {
    try await withThrowingTaskGroup(of: Void.self) { group in
      defer { group.cancelAll() }
      try await TestNetwork.serve("web", in: "\(node.test.bridge)-web-0", ports: [80], &group)
      try await body()
    }
  }

  private func files(on node: NetworkReconcilerFixture) -> [String] {
    ((try? FileManager.default.contentsOfDirectory(atPath: node.filesDirectory)) ?? []).sorted()
  }

  @Test func aContainerHasANetworkFromCreationButReceivesTrafficOnlyWhileServing() async throws {
    try await NetworkReconcilerFixture.with(41) { node in
      let web = node.container("web", host: 2)
      let client = node.container("client", host: 3)
      try await node.life(journal: node.state([web, client])) { reconciler in
        let network = try await prepare(web, by: reconciler)
        try await prepare(client, by: reconciler)
        #expect(network.namespace == node.test.node.namespacePath("web-0"))
        let hosts = try String(contentsOfFile: network.hostsFile, encoding: .utf8)
        #expect(hosts.contains("\(web.task.status.address)\tweb-1"))
        #expect(try String(contentsOfFile: network.resolvConfFile, encoding: .utf8).contains("nameserver 127.0.0.11"))
        try await eventually("the name resolves") { try await node.resolve("web").contains("\(node.virtualIP)") }
        try await serving(on: node) {
          #expect(try await [node.askVirtualIP(), node.askPort()] == ["", ""])
          try await reconciler.transition(web, to: .starting)
          for stage: ContainerStage in [.serving, .notServing, .serving, .stopping] {
            try await reconciler.transition(web, to: stage)
            let expected = stage == .serving ? "web" : ""
            #expect(try await [node.askVirtualIP(), node.askPort()] == [expected, expected], "\(stage)")
          }
        }
        try await reconciler.transition(web, to: .removing)
        for _ in 1...2 { try await reconciler.release(web.id) }
        #expect(node.test.node.list() == ["client-0"] && files(on: node) == ["client-0"])
      }
    }
  }

  @Test(arguments: [false, true])
  func aRestartedDaemonKeepsOnlyTheNetworksOfRunningContainers(losesJournal: Bool) async throws {
    try await NetworkReconcilerFixture.with(42) { node in
      let containers = ["web", "client", "gone"].enumerated().map { node.container($1, host: $0 + 2) }
      let state = node.state(containers)
      try await node.life(journal: state) { reconciler in
        for container in containers { try await prepare(container, by: reconciler) }
        try await reconciler.transition(containers[0], to: .serving)
      }
      try await serving(on: node) {
        let running = containers.prefix(2).map { AdoptedContainer(container: $0, isServing: true) }
        try await node.life(journal: losesJournal ? Assignment() : state, running: running) { _ in
          #expect(try await [node.askVirtualIP(), node.askPort()] == ["web", "web"])
          try await eventually("the name resolves") { try await node.resolve("web").contains("\(node.virtualIP)") }
          #expect(node.test.node.list() == ["client-0", "web-0"] && files(on: node) == ["client-0", "web-0"])
        }
        let unready = containers.prefix(2).map { AdoptedContainer(container: $0, isServing: false) }
        try await node.life(journal: state, running: unready) { _ in
          try await eventually("it gets no traffic") { try await [node.askVirtualIP(), node.askPort()] == ["", ""] }
        }
      }
    }
  }

  @Test func networkSetupWaitsForAManagerWhenTheNodeHasNoSavedState() async throws {
    try await NetworkReconcilerFixture.with(43) { node in
      let web = node.container("web", host: 2)
      try await node.life(journal: Assignment()) { reconciler in
        let reason = NIOLockedValueBox("")
        async let prepared = prepare(web, by: reconciler) { text in reason.withLockedValue { $0 = text } }
        try await eventually("it says why it waits") { reason.withLockedValue { $0.contains("waiting for a manager") } }
        await reconciler.take(node.state([web]))
        #expect(try await prepared.namespace != nil)
      }
    }
  }

  @Test func releasingAContainerRemovesItsNetworkAfterAFailedCreation() async throws {
    try await NetworkReconcilerFixture.with(44) { node in
      let web = node.container("web", host: 2)
      try await node.life(journal: node.state([web])) { reconciler in
        await #expect(throws: WarrenError.self) {
          try await reconciler.prepare(ContainerRequest(container: web) { _ in }) { _ in
            throw WarrenError(.internalError, "failed")
          }
        }
        #expect(node.test.node.list() == ["web-0"])
        try await reconciler.transition(web, to: .removing)
        try await reconciler.release(web.id)
        #expect(node.test.node.list().isEmpty && files(on: node).isEmpty)
      }
    }
  }

  @Test(arguments: [false, true]) func aContainerCanJoinTheNetworkOfAnother(ownerUsesHost: Bool) async throws {
    try await NetworkReconcilerFixture.with(45) { node in
      var owner = node.container("owner", host: 2)
      if ownerUsesHost { owner.task.spec.network = .host }
      var guest = node.container("guest", host: 3)
      guest.task.spec.network = .none
      try await node.life(journal: node.state([owner])) { reconciler in
        let own = try await prepare(owner, by: reconciler)
        let joined = try await prepare(guest, by: reconciler, owner: owner)
        #expect((own.namespace == nil) == ownerUsesHost && joined.namespace == own.namespace)
        #expect(joined.hostsFile == own.hostsFile && joined.resolvConfFile == own.resolvConfFile)
        #expect(try String(contentsOfFile: joined.hostnameFile, encoding: .utf8) == "guest-1\n")
      }
    }
  }

  @Test func aStaleResolvConfAndDeletedRulesAreRepairedPeriodically() async throws {
    try await NetworkReconcilerFixture.with(46) { original in
      var node = original
      node.upkeepInterval = .seconds(5)
      let web = node.container("web", host: 2)
      try await node.life(journal: node.state([web])) { reconciler in
        let file = try await prepare(web, by: reconciler).resolvConfFile
        try await reconciler.transition(web, to: .serving)
        let current = try String(contentsOfFile: file, encoding: .utf8)
        try await serving(on: node) {
          _ = try await TestNetwork.shell(
            "echo old | tee \(file) \(file).written; nft delete table ip \(node.test.bridge)")
          try await eventually("both are repaired") {
            node.clock.advance(by: .seconds(5))
            return try await node.askPort() == "web" && String(contentsOfFile: file, encoding: .utf8) == current
          }
        }
      }
    }
  }
}
