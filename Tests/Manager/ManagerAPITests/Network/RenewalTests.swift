import ClusterModel
import ClusterSecurity
import ClusterTLS
import Crypto
import Foundation
import GRPCCore
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import SwiftProtobuf
import TestKit
import Testing
import WarrenAPI

@testable import ManagerCore
@testable import ManagerTestKit
@testable import NodeMembership

/// Renewing certificates in a running cluster.
@Suite(.timeLimit(.minutes(10))) struct RenewalTests {
  private static let day = Duration.seconds(86_400)

  /// Runs `body` beside a worker's renewal service, on a manual clock.
  private static func renewing(
    _ fixture: NetworkFixture, _ credentials: CurrentCredentials, kept: NIOLockedValueBox<[NodeCredentials]>,
    clock: ManualClock,
    _ body: () async throws -> Void
  ) async throws {
    let calls = CertificateCalls(credentials, patience: NetworkFixture.patience, now: { fixture.clock.now }) {
      [fixture.address]
    }
    let service = CertificateRenewal(
      credentials, look: .seconds(60), now: { fixture.clock.now }, clock: clock, random: { 0 },
      logger: APIFixture.logger,
      keep: { new in kept.withLockedValue { $0.append(new) } },
      authority: { await calls.authority().map { .init(pin: $0, isBeingReplaced: true) } }
    ) { request, key in try await calls.renew(request, key).credentials }
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { try await service.run() }
      try await body()
      group.cancelAll()
    }
  }

  private static func serial(_ credentials: CurrentCredentials) -> String? { credentials.value?.certificate.serialText }

  @Test func aCertificateIsRenewedHalfwayThroughItsLifeAndOpenConnectionsContinue() async throws {
    try await NetworkFixture.run { fixture in
      let credentials = CurrentCredentials(try await fixture.member(.worker, "w1"))
      let (first, kept, clock) = (Self.serial(credentials), NIOLockedValueBox<[NodeCredentials]>([]), ManualClock())
      try await fixture.connected(
        ManagerTLS(credentials, patience: NetworkFixture.patience, now: { fixture.clock.now })
      ) { stub in
        _ = try await stub.getClusterInfo(.init())
        try await Self.renewing(fixture, credentials, kept: kept, clock: clock) {
          fixture.clock.now = fixture.clock.now + Self.day * 46
          try await eventually("it is renewed") {
            clock.advance(by: .seconds(60))
            return Self.serial(credentials) != first
          }
        }
        // The connection was made with the old certificate, which stays valid until the next renewal.
        _ = try await stub.getClusterInfo(.init())
      }
      #expect(kept.withLockedValue { $0.last?.certificate.serialText } == Self.serial(credentials))
      #expect(fixture.store.view.node("w1")?.keys.count == 2)
      try await fixture.connected(
        ManagerTLS(credentials, patience: NetworkFixture.patience, now: { fixture.clock.now })
      ) {
        _ = try await $0.getClusterInfo(.init())
      }
    }
  }

  @Test func aPromotedNodeGetsTheCertificateOfItsNewRole() async throws {
    try await NetworkFixture.run { fixture in
      let worker = try await fixture.member(.worker, "w1")
      let calls = CertificateCalls(
        CurrentCredentials(worker), patience: NetworkFixture.patience, now: { fixture.clock.now }
      ) { [fixture.address] }
      #expect(await calls.authority() != "")
      try await fixture.store.update { transaction in
        guard var node = transaction.view.node("w1") else { return }
        node.roles.insert(.manager)
        try transaction.put(node)
      }
      let refusal = await status { try await fixture.connected(worker) { _ = try await $0.getClusterInfo(.init()) } }
      #expect(refusal?.message.contains("is no longer a worker") == true)
      #expect(await calls.authority() == "")
      let key = P256.Signing.PrivateKey()
      let renewed = try await calls.renew(try CertificateRequest.make(for: "w1", key: key), key)
      #expect(renewed.credentials.identity.role == .manager && renewed.sealingKeys == fixture.keys)
    }
  }

  /// Opens a connection, and returns once the manager has identified its peer.
  private static func connect(_ credentials: NodeCredentials, _ fixture: NetworkFixture) async throws -> any Channel {
    let tls = ManagerTLS(CurrentCredentials(credentials), patience: NetworkFixture.patience, now: { fixture.clock.now })
    let channel = try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup).channelInitializer {
      channel in
      channel.eventLoop.makeCompletedFuture { try tls.secure(channel) }
    }.connect(host: "127.0.0.1", port: fixture.port).get()
    try await eventually("the connection is known") {
      var isThere = false
      fixture.gate.cut {
        isThere = isThere || $0.identity == credentials.identity
        return false
      }
      return isThere
    }
    return channel
  }

  private static func renew(_ node: NodeID, _ credentials: CurrentCredentials, _ fixture: NetworkFixture) async throws
    -> NodeCredentials
  {
    let calls = CertificateCalls(credentials, patience: NetworkFixture.patience, now: { fixture.clock.now }) {
      [fixture.address]
    }
    let key = P256.Signing.PrivateKey()
    return try await calls.renew(try CertificateRequest.make(for: node, key: key), key).credentials
  }

  @Test func rotatingTheAuthorityKeepsNodesConnectedAndRefusesOldContexts() async throws {
    try await NetworkFixture.run { fixture in
      let credentials = CurrentCredentials(try await fixture.member(.worker, "w1"))
      let away = try await fixture.member(.worker, "w2")
      let (admin, forged) = (try await fixture.member(.admin, "alice"), try await fixture.member(.admin, "mallory"))
      let token = try await fixture.token()
      let old = try fixture.authority.pin
      try await fixture.connected(admin) { stub in
        let state = try await stub.rotateAuthority(.with { $0.begin = true })
        #expect(state.underWay && state.waitingFor == ["m1", "w1", "w2"] && state.pin != old.text)
        #expect(
          try await stub.rotateAuthority(.with { $0.begin = true }) == state, "it asks again when the answer was lost")
      }
      // During the rotation, a manager with a new certificate still accepts the old authority's tokens and nodes.
      fixture.serverCredentials.replace(try await fixture.renewed("m1"))
      _ = try await fixture.join("w3", token: token).run()
      let early = await status { try await fixture.connected(forged) { _ = try await $0.getClusterInfo(.init()) } }
      #expect(early?.code == .unauthenticated && early?.message.contains("export another context") == true)
      let kept = NIOLockedValueBox<[NodeCredentials]>([])
      let clock = ManualClock()
      try await Self.renewing(fixture, credentials, kept: kept, clock: clock) {
        try await eventually("it is renewed twice") {
          clock.advance(by: .seconds(60))
          return kept.withLockedValue { $0.count } == 2
        }
      }
      #expect(
        try !AuthorityRotation.State(fixture.store.view).waitingFor.contains("w1"),
        "it has shown the first when it asked for the second")
      #expect(try credentials.value?.trust.pins.first == fixture.authority.pin)
      let loops = LoopContext(store: fixture.store, logger: APIFixture.logger)
      // Anyone with a copy of the old authority's key could have forged a certificate.
      let open = try await Self.connect(forged, fixture)
      try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask { await AuthorityRotation.run(in: loops) }
        #expect(try AuthorityRotation.State(fixture.store.view).waitingFor == ["w2"])
        // An answer may be lost, so the rotation waits until the node has presented its new certificate.
        for _ in 0..<2 { _ = try await Self.renew("w2", CurrentCredentials(away), fixture) }
        #expect(try AuthorityRotation.State(fixture.store.view).waitingFor == ["w2"])
        let renewed = CurrentCredentials(try await Self.renew("w2", CurrentCredentials(away), fixture))
        _ = try await Self.renew("w2", renewed, fixture)
        try await eventually("the rotation is over") { try !AuthorityRotation.State(fixture.store.view).isUnderWay }
        group.cancelAll()
      }
      try await open.closeFuture.get()
      let refusal = await status { try await fixture.connected(admin) { _ = try await $0.getClusterInfo(.init()) } }
      #expect(refusal?.code == .unauthenticated && refusal?.message.contains("is not trusted here") == true)
      try await fixture.connected(
        ManagerTLS(credentials, patience: NetworkFixture.patience, now: { fixture.clock.now })
      ) {
        _ = try await $0.getClusterInfo(.init())
      }
    }
  }
}
