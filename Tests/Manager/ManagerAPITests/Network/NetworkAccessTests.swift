import ClusterModel
import ClusterSecurity
import ClusterTLS
import Crypto
import Foundation
import GRPCCore
import SwiftProtobuf
import TestKit
import Testing
import WarrenAPI

@testable import ManagerTestKit
@testable import NodeMembership

/// Which callers may make which calls over TLS.
@Suite(.timeLimit(.minutes(10))) struct NetworkAccessTests {
  private static func list(_ stub: NetworkFixture.Stub) async throws { _ = try await stub.listNodes(.init()) }
  private static func info(_ stub: NetworkFixture.Stub) async throws { _ = try await stub.getClusterInfo(.init()) }

  @Test func aCallerWithoutACertificateMayOnlyJoin() async throws {
    try await NetworkFixture.run { fixture in
      try await fixture.connected(nil) { stub in
        let refusal = await status { try await Self.info(stub) }
        #expect(
          refusal?.code == .unauthenticated
            && refusal?.message.contains("the caller has no certificate of this cluster") == true)
        // The call reaches the join handler, which checks the token.
        #expect(await status { _ = try await stub.joinCluster(.init()) }?.code == .invalidArgument)
      }
    }
  }

  @Test func administratorsAndManagersMayListNodesButWorkersMayNot() async throws {
    try await NetworkFixture.run { fixture in
      let worker = try await fixture.member(.worker, "w1")
      try await fixture.connected(try await fixture.member(.admin, "alice")) { try await Self.list($0) }
      try await fixture.connected(try await fixture.member(.manager, "m2")) { try await Self.list($0) }
      try await fixture.connected(worker) { stub in
        try await Self.info(stub)
        let refusal = await status { try await Self.list(stub) }
        #expect(refusal?.code == .permissionDenied)
        #expect(refusal?.message.contains("admin, viewer, deployer, manager") == true)
        #expect(refusal?.message.contains("w1 has the role worker") == true)
      }
    }
  }

  @Test func aCertificateFromAnotherAuthorityIsRefused() async throws {
    try await NetworkFixture.run { fixture in
      // Anyone can make an authority with the cluster's name and another key.
      let forged = try CertificateAuthority.create(cluster: NetworkFixture.cluster, now: fixture.clock.now)
      let fake = try NetworkFixture.credentials(.admin, "mallory", by: forged, now: fixture.clock.now)
      let trusting = try NodeCredentials(chain: fake.chain, key: fake.key, trust: try fixture.authority.trust)
      try await fixture.connected(trusting) { stub in
        let refusal = await status { try await Self.list(stub) }
        #expect(refusal?.code == .unauthenticated && refusal?.message.contains("is not of this cluster") == true)
      }
    }
  }

  @Test func anExpiredCertificateIsAcceptedOnlyForItsRenewal() async throws {
    try await NetworkFixture.run { fixture in
      let worker = try await fixture.member(.worker, "w1")
      try await fixture.connected(worker) { try await Self.info($0) }
      // This certificate is short-lived, so that it expires while the server's is still valid.
      let old = try await fixture.member(.worker, "w2", validity: .seconds(86_400))
      try await fixture.connected(old) { stub in
        try await Self.info(stub)
        fixture.clock.now = fixture.clock.now + .seconds(2 * 86_400)
        // The call is refused even on a connection that was made while the certificate was valid.
        let refusal = await status { try await Self.info(stub) }
        #expect(refusal?.code == .unauthenticated && refusal?.message.contains("has expired") == true)
        let key = P256.Signing.PrivateKey()
        let request = try CertificateRequest.make(for: "w2", key: key)
        let answer = try await stub.requestCertificate(.with { $0.certificateRequest = Data(request) })
        let renewed = try NodeCredentials(answer.issued, key: key)
        try await fixture.connected(renewed) { try await Self.info($0) }
      }
    }
  }

  @Test func aRemovedNodeOrRevokedContextIsDisconnectedAndRefused() async throws {
    try await NetworkFixture.run { fixture in
      let (worker, admin) = (try await fixture.member(.worker, "w1"), try await fixture.member(.admin, "alice"))
      for (credentials, remove) in [(worker, true), (admin, false)] {
        try await fixture.connected(credentials) { stub in
          try await Self.info(stub)
          let before = fixture.gate.counts.all
          try await fixture.store.update { transaction in
            if remove, let node = transaction.view.node("w1") { return try transaction.remove(node) }
            guard let cluster = transaction.view.cluster else { return }
            let certificate = credentials.certificate
            let entry = RevokedCertificate(
              serial: certificate.serialText, subject: "alice",
              expiresAt: fixture.clock.now + AdminContext.defaultValidity)
            try transaction.put(cluster.revoking(entry, now: fixture.clock.now))
          }
          try await eventually("the connection is cut") { fixture.gate.counts.all < before }
        }
        try await fixture.connected(credentials) { stub in
          let refusal = await status { try await Self.info(stub) }
          #expect(refusal?.code == .unauthenticated)
          #expect(refusal?.message.contains(remove ? "is not a cluster node" : "was revoked") == true)
          try await eventually("it has the limits of a stranger") { fixture.gate.counts.strangers == 1 }
        }
      }
    }
  }

  /// With its key stored, a node that is removed later is told so. A machine that takes over a name shuts out the old
  /// one.
  @Test func aWorkerKeyMissingFromARestoredBackupIsStoredWhenTheWorkerConnects() async throws {
    try await NetworkFixture.run { fixture in
      let (shown, away) = (try await fixture.member(.worker, "w1"), try await fixture.member(.worker, "w2"))
      try await fixture.store.update { transaction in
        guard var cluster = transaction.view.cluster else { return }
        cluster.restoration = Cluster.Restoration(from: fixture.clock.now + .seconds(-3600), at: fixture.clock.now)
        try transaction.put(cluster)
        for id in ["w1", "w2"] as [NodeID] {
          guard var node = transaction.view.node(id) else { continue }
          node.keys = ["of the backup"]
          try transaction.put(node)
        }
      }
      try await fixture.connected(shown) { try await Self.info($0) }
      #expect(fixture.store.view.node("w1")?.keys == [shown.certificate.keyFingerprint])
      try await fixture.store.update { transaction in
        for id in ["w1", "w2"] as [NodeID] {
          if let node = transaction.view.node(id) { try NodeRemoval.removeNode(node, in: &transaction) }
        }
      }
      _ = try await fixture.join("w2", token: try await fixture.token()).run()
      for (credentials, words) in [(shown, "was removed from the cluster"), (away, "another machine is")] {
        try await fixture.connected(credentials) { stub in
          let refusal = await status { try await Self.info(stub) }
          #expect(refusal?.message.contains(words) == true, "\(String(describing: refusal))")
        }
      }
    }
  }

  @Test func aWorkerSeesOnlyItsOwnNodeAndTasks() async throws {
    try await NetworkFixture.run { fixture in
      let worker = try await fixture.member(.worker, "w1")
      _ = try await fixture.member(.worker, "w2")
      for (id, node) in [("t1", "w1"), ("t2", "w2")] as [(TaskID, NodeID)] {
        var task = ClusterTask(
          id: id, serviceID: "s1", serviceName: "web", slot: 1, revision: 1,
          spec: TaskSpec(container: ContainerSpec(image: "nginx")))
        task.nodeID = node
        let new = task
        try await fixture.store.update { try $0.put(new) }
      }
      try await fixture.connected(worker) { stub in
        #expect(try await stub.listTasks(.init()).tasks.map(\.id) == ["t1"])
        #expect(try await stub.getTask(.with { $0.id = "t1" }).task.id == "t1")
        let others = [
          await status { _ = try await stub.getTask(.with { $0.id = "t2" }) },
          await status { _ = try await stub.getTask(.with { $0.id = "t3" }) },
          await status { _ = try await stub.listTasks(.with { $0.nodeID = "w2" }) },
          await status { _ = try await stub.getNode(.with { $0.id = "w2" }) },
        ]
        for refusal in others { #expect(refusal?.code == .permissionDenied) }
        let seen = try await stub.watchTasks(.init()) { response -> [String] in
          var seen: [String] = []
          for try await change in response.messages {
            if change.kind == .synced { break }
            seen.append(change.task.id)
          }
          return seen
        }
        #expect(seen == ["t1"])
      }
    }
  }

  @Test func onlyAManagerMayCallOnBehalfOfAnotherCaller() async throws {
    try await NetworkFixture.run { fixture in
      let identity = try NodeIdentity(cluster: NetworkFixture.cluster, node: "alice", role: .admin)
      let metadata: Metadata = [Caller.forwardedKey: .string(identity.uri)]
      let (worker, manager) = (try await fixture.member(.worker, "w1"), try await fixture.member(.manager, "m2"))
      let refusal = await status {
        try await fixture.connected(worker) {
          _ = try await $0.generateJoinToken(.with { $0.role = .worker }, metadata: metadata)
        }
      }
      #expect(refusal?.code == .permissionDenied && refusal?.message.contains("only managers forward calls") == true)
      let token = try await fixture.connected(manager) {
        try await $0.generateJoinToken(.with { $0.role = .worker }, metadata: metadata)
      }
      #expect(token.token.count == 64)
      // A manager calling as itself may not use an administrator's methods.
      #expect(
        await status {
          try await fixture.connected(manager) { _ = try await $0.generateJoinToken(.with { $0.role = .worker }) }
        }?.code
          == .permissionDenied)
    }
  }
}
