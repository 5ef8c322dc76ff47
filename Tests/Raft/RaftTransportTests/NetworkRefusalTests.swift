import ClusterModel
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import NIOSSL
import Raft
import RaftTransport
import TestKit
import Testing

/// A refused peer gets no message through, and does not disturb the real members.
@Suite struct NetworkRefusalTests {
  @Test func aCertificateOfAnotherAuthorityIsRefused() async throws {
    try await refused(
      "raft.transport.refused ",
      stranger: { try await TestMember.listen(2, try TestAuthority("Another CA"), port: 0) })
  }

  @Test func aMemberOfAnotherClusterIsRefused() async throws {
    let authority = try TestAuthority()
    try await refused(
      "raft.transport.refused cluster", authority,
      stranger: { try await TestMember.listen(2, authority, cluster: "another") })
  }

  @Test func aMemberCannotConnectWithTheCertificateOfAnotherMember() async throws {
    let authority = try TestAuthority()
    try await refused(
      "raft.transport.refused certificate", authority,
      stranger: { try await TestMember.listen(2, authority, certificateFor: 3) })
  }

  @Test func anUnknownMemberIsRefused() async throws {
    let authority = try TestAuthority()
    try await refused(
      "raft.transport.refused sender", authority, stranger: { try await TestMember.listen(9, authority) })
  }

  @Test func theDialerRefusesAPeerWithAnUnexpectedMemberID() async throws {
    let authority = try TestAuthority()
    let first = try await TestMember.listen(1, authority)
    let second = try await TestMember.listen(2, authority)
    try await TestMember.with([first, second]) { _ in
      // The listener's certificate shows that it is not member 3.
      second.transport.setPeers([3: first.transport.address])
      try await eventually("refused") { second.logged("raft.transport.refused its certificate") }
      #expect(first.user[\.received].isEmpty)
    }
  }

  @Test(arguments: [(TLSVersion.tlsv12, "ALERT_PROTOCOL_VERSION"), (.tlsv13, "ALERT_CERTIFICATE_REQUIRED")])
  func anOlderTLSVersionOrAMissingCertificateIsRefused(_ version: TLSVersion, _ alert: String) async throws {
    let member = try await TestMember.listen(1, try TestAuthority())
    try await TestMember.with([member]) { _ in
      var configuration = TLSConfiguration.makeClientConfiguration()
      configuration.certificateVerification = .none
      (configuration.minimumTLSVersion, configuration.maximumTLSVersion) = (.tlsv12, version)
      let (context, failure, address) = (
        try NIOSSLContext(configuration: configuration), Failure(), member.transport.address
      )
      let channel = try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup).channelInitializer {
        channel in
        channel.eventLoop.makeCompletedFuture {
          try channel.pipeline.syncOperations.addHandlers([
            try NIOSSLClientHandler(context: context, serverHostname: nil), failure,
          ])
        }
      }.connect(host: address.host, port: address.port).get()
      try await channel.closeFuture.get()
      #expect(failure.text.withLockedValue { $0 }.contains(alert))
    }
  }

  /// Connections that never send a `Hello` cannot crowd out members, from however many addresses they come.
  @Test func idleUnauthenticatedConnectionsDoNotLockOutMembers() async throws {
    let authority = try TestAuthority()
    let first = try await TestMember.listen(1, authority) { ($0.strangers, $0.strangersOfOneSource) = (4, 2) }
    let second = try await TestMember.listen(2, authority)
    let address = first.transport.address
    func connect(from source: String) async throws -> any Channel {
      try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup).bind(
        to: try SocketAddress(ipAddress: source, port: 0)
      )
      .connect(host: address.host, port: address.port).get()
    }
    try await TestMember.with([first]) { _ in
      TestMember.introduce([first, second])
      let silent = [
        try await connect(from: "127.0.0.2"), try await connect(from: "127.0.0.2"),
        try await connect(from: "127.0.0.2"),
      ]
      try await eventually("the first makes room for the third of its source") { !silent[0].isActive }
      try await second.reach(first)
      let more = [
        try await connect(from: "127.0.0.3"), try await connect(from: "127.0.0.4"),
        try await connect(from: "127.0.0.5"),
      ]
      try await eventually("the first makes room for the fifth in all") { !silent[1].isActive }
      #expect((silent + more).count { $0.isActive } == 4)
      await second.transport.stop()
      let again = try await TestMember.listen(2, authority, port: second.transport.address.port)
      try await TestMember.with([again]) { _ in
        again.transport.setPeers([1: address])
        try await again.reach(first)
      }
      for channel in silent + more { try? await channel.close() }
    }
  }

  @Test func revokingACertificateClosesExistingConnections() async throws {
    let authority = try TestAuthority()
    let isRevoked = NIOLockedValueBox(false)
    var certificates = try authority.certificates(for: 1)
    certificates.member = { isRevoked.withLockedValue { $0 } ? nil : TestAuthority.member(of: $0) }
    let first = try await TestMember.listen(
      1, authority, configure: { [certificates] in $0.security = .mutualTLS(certificates) })
    let second = try await TestMember.listen(2, authority)
    try await TestMember.with([first, second]) { members in
      TestMember.introduce(members)
      try await first.reach(second)
      try await second.reach(first)
      first.transport.cutUntrusted()
      try await second.reach(first)
      #expect(!first.logged("raft.transport.refused"), "nothing was wrong with it")
      isRevoked.withLockedValue { $0 = true }
      first.transport.cutUntrusted()
      // The revoked member is refused in both directions: when it dials, and when it is dialed.
      try await eventually("it comes again, and is refused") {
        second.logged("raft.transport.refusedByPeer certificate")
      }
      try await eventually("it is not gone to") { first.logged("raft.transport.refused its certificate") }
    }
  }

  @Test func distrustingAnAuthorityClosesExistingConnections() async throws {
    let (former, next) = (try TestAuthority("Former"), try TestAuthority("Next"))
    let first = try await TestMember.listen(1, former)
    let second = try await TestMember.listen(2, former)
    var both = try next.certificates(for: 2)
    both.roots.append(try former.root)
    try await TestMember.with([first, second]) { [both] members in
      TestMember.introduce(members)
      try await first.reach(second)
      try await second.reach(first)
      try await first.transport.setCertificates(try next.certificates(for: 1))
      try await eventually("it is refused") { first.logged("raft.transport.refused ") }
      try await second.transport.setCertificates(both)
      try await second.reach(first)
      try await first.reach(second)
    }
  }

  private func refused(_ event: String, _ authority: TestAuthority? = nil, stranger: () async throws -> TestMember)
    async throws
  {
    let authority = try authority ?? TestAuthority()
    let first = try await TestMember.listen(1, authority)
    let third = try await TestMember.listen(3, authority)
    let stranger = try await stranger()
    try await TestMember.with([first, third, stranger]) { _ in
      // Nothing listens at member 2's address, because only incoming connections are under test.
      first.transport.setPeers([2: HostPort(host: "127.0.0.1", port: 1), 3: third.transport.address])
      third.transport.setPeers([1: first.transport.address])
      stranger.transport.setPeers([1: first.transport.address])
      try await eventually("it is refused") {
        stranger.transport.send([Message(.heartbeat, to: 1, from: stranger.id, term: 1)])
        return first.logged(event)
      }
      try await third.reach(first)
      #expect(first.user[\.received].allSatisfy { $0.from == 3 })
      #expect(stranger.user[\.received].isEmpty)
      #expect(first.user[\.lost].isEmpty && stranger.user[\.lost].isEmpty)
    }
  }
}

private final class Failure: ChannelInboundHandler, Sendable {
  typealias InboundIn = ByteBuffer
  let text = NIOLockedValueBox("")

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    text.withLockedValue { $0 += "\(error)" }
    context.close(promise: nil)
  }
}
