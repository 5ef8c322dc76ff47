import ClusterModel
import ClusterTLS
import GRPCCore
import GRPCNIOTransportHTTP2Posix
import SwiftProtobuf
import Testing
import WarrenAPI
import WarrenProto

@testable import ManagerTestKit

/// Short calls to a manager must get through while many long-lived streams are open.
@Suite(.timeLimit(.minutes(10))) struct LastingCallsTests {
  private static let count = 120

  private static func tls(_ fixture: NetworkFixture) async throws -> ManagerTLS {
    let credentials = CurrentCredentials(try await fixture.member(.admin, "alice"))
    return ManagerTLS(credentials, patience: NetworkFixture.patience, now: { fixture.clock.now })
  }

  /// Watches the tasks until the call is cancelled.
  private static func watch(_ stub: WarrenClient.Stub, opened: @escaping @Sendable () -> Void) async throws {
    try await stub.watchTasks(.init()) { response in
      for try await _ in response.messages { opened() }
    }
  }

  /// Starts all lasting calls at once, and runs `body` when they are open. Throws if one fails.
  private static func whileOpen(
    _ lasting: @escaping @Sendable (_ opened: @escaping @Sendable () -> Void) async throws -> Void,
    _ body: @escaping @Sendable () async throws -> Void
  ) async throws {
    let (openings, opening) = AsyncStream<Void>.makeStream()
    try await withThrowingTaskGroup(of: Void.self) { group in
      defer { group.cancelAll() }
      for _ in 0..<count { group.addTask { try await lasting { opening.yield() } } }
      group.addTask {
        for await _ in openings.prefix(count) {}
        try await body()
      }
      try await group.next()
    }
  }

  @Test func aShortCallIsAnsweredOnAConnectionWithManyOpenStreams() async throws {
    try await NetworkFixture.run { fixture in
      try await WarrenClient.connected(to: ManagerReach([fixture.address]), tls: Self.tls(fixture)) { client in
        try await Self.whileOpen {
          try await Self.watch(client.stub, opened: $0)
        } _: {
          let info = try await client.call { try await $0.getClusterInfo(.init()) }
          #expect(info.clusterID == "c1")
        }
      }
    }
  }

  /// A follower forwards each call to the leader in this way.
  @Test func concurrentCallsOnSeparateConnectionsAllSucceed() async throws {
    try await NetworkFixture.run { fixture in
      let dial = ManagerDial(try HostPort(manager: fixture.address), tls: try await Self.tls(fixture), timeout: nil)
      try await Self.whileOpen { opened in
        try await dial.call { client, _ in try await Self.watch(.init(wrapping: client), opened: opened) }
      } _: {
        let info = try await dial.call { client, _ in
          try await WarrenClient.Stub(wrapping: client).getClusterInfo(.init())
        }
        #expect(info.clusterID == "c1")
      }
    }
  }
}
