import ClusterModel
import ClusterSecurity
import Foundation
import Logging
import NIOSSL
import RaftTransport
import Testing

@testable import ClusterStore
@testable import ManagerTestKit
@testable import NodeMembership

/// Tests which Raft member a certificate identifies.
@Suite struct MemberCertificateTests {
  @Test func anotherManagerMayConnectWithAnUnknownKeyUnlessTheKeyIsRemovedOrRevoked() async throws {
    let directory = NSTemporaryDirectory() + "warren-member-" + UUID().uuidString
    defer { try? FileManager.default.removeItem(atPath: directory) }
    let now = NetworkFixture.start
    let authority = try CertificateAuthority.create(cluster: "c1", now: now)
    let store = ClusterStore(now: { now })
    let log = InstantLog(store: store)
    defer { withExtendedLifetime(log) {} }
    let book = try PeerBook(dataDirectory: directory, logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    var other = ClusterNode(id: "m2", roles: [.manager], description: NodeDescription(hostname: "m2"))
    // m2 has renewed its certificate while this manager was away, so the stored key is outdated.
    (other.memberID, other.keys) = (2, ["an earlier key"])
    let stored = other
    book.update(from: [stored])
    try await store.update { transaction in
      try transaction.put(Cluster(id: "c1"))
      try transaction.put(stored)
    }
    let own = try NetworkFixture.credentials(.manager, "m1", by: authority, now: now)
    let certificates = try TransportCertificates(own, book: book, store: store)
    func shown(_ role: NodeIdentity.Role, _ node: NodeID) throws -> (
      certificate: NIOSSLCertificate, key: String, serial: String
    ) {
      let credentials = try NetworkFixture.credentials(role, node, by: authority, now: now)
      let certificate = credentials.certificate
      return (
        try NIOSSLCertificate(bytes: certificate.der, format: .der), certificate.keyFingerprint, certificate.serialText
      )
    }
    let renewed = try shown(.manager, "m2")
    #expect(certificates.member(renewed.certificate) == 2)
    #expect(certificates.member(try shown(.worker, "m2").certificate) == nil)
    let stranger = try shown(.manager, "m3")
    #expect(certificates.member(stranger.certificate) == nil)
    // An unknown manager is accepted as a manager, because it may belong to a newer group and has to be able to say so.
    #expect(certificates.isManager(stranger.certificate) && certificates.isManager(renewed.certificate))
    #expect(certificates.isManager(try shown(.worker, "m2").certificate) == false)

    try await store.update { transaction in
      guard var cluster = transaction.view.cluster else { return }
      cluster.remember(removed: [renewed.key])
      try transaction.put(cluster)
    }
    #expect(certificates.member(renewed.certificate) == nil)
    #expect(certificates.isManager(renewed.certificate) == false && certificates.isManager(stranger.certificate))
    // A removed key is accepted if the node's record has it too, as after an earlier join attempt under another name.
    try await store.update { transaction in
      guard var node = transaction.view.node("m2") else { return }
      node.keys = [renewed.key]
      try transaction.put(node)
    }
    #expect(certificates.member(renewed.certificate) == 2)
    try await store.update { transaction in
      guard let cluster = transaction.view.cluster else { return }
      try transaction.put(
        cluster.revoking(
          RevokedCertificate(serial: renewed.serial, subject: "m2", expiresAt: now + .seconds(60)), now: now))
    }
    #expect(certificates.member(renewed.certificate) == nil)
  }
}
