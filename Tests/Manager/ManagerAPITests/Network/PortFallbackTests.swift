import ClusterModel
import ClusterTLS
import GRPCCore
import Testing
import WarrenAPI
import WarrenProto

@testable import ManagerTestKit

/// A client dials the API's first port while another program listens there.
@Suite(.timeLimit(.minutes(10))) struct PortFallbackTests {
  private static func listNodes(of fixture: NetworkFixture, first: Int, second: Int) async throws -> [String] {
    let ports = OwnPort(.api, port: UInt16(first), secondPort: UInt16(second))
    let reach = try ManagerReach(["127.0.0.1:\(first)"], defaultPorts: ports)
    let credentials = CurrentCredentials(try await fixture.member(.admin, "root"))
    let tls = ManagerTLS(credentials, patience: NetworkFixture.patience, now: { fixture.clock.now })
    let nodes = try await WarrenClient.connected(to: reach, tls: tls) { client in
      try await client.call { try await $0.listNodes(.init()) }.nodes.map(\.id)
    }
    #expect(!reach.isRefused)
    return nodes
  }

  @Test func theClientTriesTheFallbackPortIfAWebServerListensOnThePrimaryPort() async throws {
    let web = try PlainServer("HTTP/1.1 400 Bad Request\r\n\r\n")
    defer { web.close() }
    try await NetworkFixture.run { fixture in
      let nodes = try await Self.listNodes(of: fixture, first: web.port, second: fixture.port)
      #expect(nodes == ["m1"])
    }
  }

  @Test func theClientTriesTheFallbackPortIfThePrimaryPortDoesNotRespond() async throws {
    try await NetworkFixture.run { fixture in
      let silent = try SilentListener()
      defer { silent.close() }
      let first = try #require(HostPort(silent.address)).port
      let nodes = try await Self.listNodes(of: fixture, first: first, second: fixture.port)
      #expect(nodes == ["m1"])
    }
  }

  @Test func theClientTriesTheFallbackPortIfAnotherClusterListensOnThePrimaryPort() async throws {
    try await NetworkFixture.run { foreign in
      try await NetworkFixture.run { fixture in
        _ = try await fixture.member(.worker, "w1")
        let nodes = try await Self.listNodes(of: fixture, first: foreign.port, second: fixture.port)
        #expect(nodes == ["m1", "w1"])
      }
    }
  }

  @Test func theErrorNamesTheFallbackPortIfNoManagerListensOnEitherPort() async throws {
    let web = try PlainServer("HTTP/1.1 400 Bad Request\r\n\r\n")
    let other = try PlainServer("")
    defer { for server in [web, other] { server.close() } }
    try await NetworkFixture.run { fixture in
      let error = await #expect(throws: WarrenError.self) {
        try await Self.listNodes(of: fixture, first: web.port, second: other.port)
      }
      #expect(error?.message.contains("open \(other.port)/tcp") == true)
    }
  }

  @Test func onlyTheDefaultAPIPortHasAFallbackPort() async throws {
    #expect(try await ManagerReach(["127.0.0.1:8080"]).resolve().map(\.port) == [8080, 24781])
    #expect(try await ManagerReach(["127.0.0.1:8081"]).resolve().map(\.port) == [8081])
  }

  @Test func aWorkerMayRequestAPortCheckOnlyForItsOwnMeshPort() async throws {
    try await NetworkFixture.run { fixture in
      try await fixture.connected(try await fixture.member(.worker, "w1")) { stub in
        let other = await #expect(throws: WarrenError.self) { try await stub.requireSecondPort(.mesh, of: "m1") }
        #expect(other?.code == .permissionDenied)
        let api = await #expect(throws: WarrenError.self) { try await stub.requireSecondPort(.api, of: "w1") }
        #expect(api?.code == .invalidArgument)
      }
    }
  }
}
