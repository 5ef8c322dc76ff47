import AsyncHTTPClient
import ClusterModel
import Glibc
import NIOConcurrencyHelpers
import NIOCore
import NIOHTTP1
import NIOSSL
import OCI
import Testing

@testable import Containerd

@Suite struct ConnectionProblemTests {
  private static func failure(_ error: any Error) -> RegistryFailure {
    ConnectionProblem(error).failure(host: "r.example:5000", registry: "r.example:5000", proxy: nil, cause: error)
  }

  @Test func eachWayToFailHasItsAdviceAndIsRetriedOnlyIfThatCanHelp() throws {
    // The resolver rejects this name without asking a server.
    let unknown = try #require(throws: (any Error).self) { try SocketAddress.makeAddressResolvingHost("a..b", port: 1) }
    let cases: [(error: any Error, advice: String, isRetried: Bool)] = [
      (unknown, "not known to DNS", false),
      (IOError(errnoCode: ECONNREFUSED, reason: ""), "refuses the connection", true),
      (IOError(errnoCode: ENETUNREACH, reason: ""), "no route", true),
      (IOError(errnoCode: ECONNRESET, reason: ""), "connection broke", true),
      (IOError(errnoCode: EMFILE, reason: ""), "Too many open files", true),
      (HTTPClientError.connectTimeout, "timed out", true),
      (HTTPClientError.tlsHandshakeTimeout, "no answer comes", true),
      (HTTPClientError.readTimeout, "no answer comes", true),
      (NIOSSLError.uncleanShutdown, "connection broke", true),
      (NIOSSLError.handshakeFailed(.sslError([.eofDuringHandshake])), "connection broke", true),
      (NIOSSLExtraError.failedToValidateHostname, "another name", false),
      (HTTPParserError.invalidConstant, "does not answer in HTTP", false),
    ]
    for (error, advice, isRetried) in cases {
      let failure = Self.failure(error)
      #expect(failure.error.message.contains(advice) && failure.error.message.contains("r.example:5000"), "\(error)")
      #expect(failure.isTransient == isRetried, "\(error)")
    }
  }

  private static func refusal(of server: FakeRegistry, hosts: String) async throws -> String {
    let message = NIOLockedValueBox("no error")
    try await RegistryClientTests.temporary(["\(server.address)/hosts.toml": hosts]) { directory in
      try await RegistryClientTests.client(for: server, { $0.hostDirectories = [directory] }) { client, image, pauses in
        do { _ = try await client.resolve(image) } catch { message.withLockedValue { $0 = "\(error)" } }
        #expect(pauses.withLockedValue { $0 }.isEmpty)
      }
    }
    return message.withLockedValue { $0 }
  }

  @Test func aRegistryThatWantsAClientCertificateIsNotBlamedOnItsAuthority() async throws {
    try await TestAuthority.with { authority in
      try authority.issue("server")
      let tls = try authority.server("server", asksClients: true)
      try await FakeRegistry.with(tls: tls, { _, _ in RegistryClientTests.served }) { server in
        let text = try await Self.refusal(of: server, hosts: "server = 'https://\(server.address)'\nskip_verify = true")
        #expect(text.contains("wants a client certificate"), "\(text)")
      }
    }
  }

  @Test func aNetworksLoginPageIsNotBlamedOnTheImage() async throws {
    try await FakeRegistry.with({ _, _ in .json(.ok, "<html>", ["Content-Type": "text/html"]) }) { server in
      let text = try await Self.refusal(of: server, hosts: "")
      #expect(text.contains("login page"), "\(text)")
    }
  }

  @Test(arguments: [false, true])
  func anOutageIsOutlastedOnlyAfterTheRegistryHasAnswered(hasAnswered: Bool) async throws {
    let failures = NIOLockedValueBox(0)
    let handler: FakeRegistry.Handler = { request, _ in
      let fails = request.method == .GET && failures.withLockedValue { $0 < 20 }
      if fails { failures.withLockedValue { $0 += 1 } }
      return fails ? .init(body: [1, 2], cutAfter: 1) : request.method == .GET ? RegistryClientTests.served : .init()
    }
    try await FakeRegistry.with(handler) { server in
      let manifest = try await RegistryClientTests.client(for: server, { $0.retry.attemptsInOutage = 21 }) {
        client, reference, _ in
        if hasAnswered { _ = try await client.digest(of: reference) }
        return try? await client.resolve(reference)
      }
      #expect((manifest != nil) == hasAnswered)
      #expect(failures.withLockedValue { $0 } == (hasAnswered ? 20 : RetryPolicy().attempts))
    }
  }
}
