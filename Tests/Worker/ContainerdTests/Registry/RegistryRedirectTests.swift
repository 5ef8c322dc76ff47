import ClusterModel
import NIOConcurrencyHelpers
import NIOHTTP1
import OCI
import Testing

@testable import Containerd

@Suite struct RegistryRedirectTests {
  private static func challenge(_ address: String) -> FakeRegistry.Response {
    .init(status: .unauthorized, headers: ["WWW-Authenticate": "Bearer realm=\"http://\(address)/token\""])
  }

  private static func redirect(to url: String) -> FakeRegistry.Response {
    .init(status: .temporaryRedirect, headers: ["Location": url])
  }

  private static func resolve(from server: FakeRegistry) async throws {
    _ = try await RegistryClientTests.client(for: server, { $0.login = .basic(user: "bob", password: "secret") }) {
      client, reference, _ in
      try await client.resolve(reference)
    }
  }

  @Test func afterARedirectTheClientGetsATokenFromTheNewServerWithoutSendingTheLogin() async throws {
    try await FakeRegistry.with({ request, address in
      if request.path == "/token" { return .json(.ok, #"{"token":"target"}"#) }
      return request.authorization == "Bearer target" ? RegistryClientTests.served : Self.challenge(address)
    }) { target in
      try await FakeRegistry.with({ request, address in
        if request.path == "/token" { return .json(.ok, #"{"token":"first"}"#) }
        return request.authorization == "Bearer first"
          ? Self.redirect(to: "http://\(target.address)/moved") : Self.challenge(address)
      }) { registry in
        try await Self.resolve(from: registry)
        #expect(registry.requests.first { $0.path == "/token" }?.authorization?.hasPrefix("Basic ") == true)
      }
      #expect(target.requests.map(\.authorization) == [nil, nil, "Bearer target"])
    }
  }

  @Test func aRedirectedTokenRequestSendsTheLoginOnlyToTheOriginalServer() async throws {
    try await FakeRegistry.with({ _, _ in .json(.ok, #"{"token":"t"}"#) }) { issuer in
      try await FakeRegistry.with({ request, address in
        if request.path == "/token" { return Self.redirect(to: "/token2") }
        if request.path == "/token2" { return Self.redirect(to: "http://\(issuer.address)/issue") }
        return request.authorization == "Bearer t" ? RegistryClientTests.served : Self.challenge(address)
      }) { registry in
        try await Self.resolve(from: registry)
        #expect(registry.requests.first { $0.path == "/token2" }?.authorization?.hasPrefix("Basic ") == true)
        #expect((registry.requests + issuer.requests).allSatisfy { $0.headers["User-Agent"] == ["warren"] })
      }
      #expect(issuer.requests.map(\.authorization) == [nil])
    }
  }

  @Test func eachRetryOfARegistryRequestIsReportedWithItsReason() async throws {
    var truncated = RegistryClientTests.served
    truncated.cutAfter = 10
    let answers = NIOLockedValueBox([.json(.tooManyRequests, "{}"), truncated, RegistryClientTests.served])
    let reasons = NIOLockedValueBox<[String]>([])
    try await FakeRegistry.with({ _, _ in answers.withLockedValue { $0.removeFirst() } }) { server in
      _ = try await RegistryClientTests.client(
        for: server, { $0.onRetry = { error in reasons.withLockedValue { $0.append(error.message) } } }
      ) {
        client, reference, _ in try await client.resolve(reference)
      }
    }
    let told = reasons.withLockedValue { $0 }
    try #require(told.count == 2)
    #expect(told[0].contains("answered 429") && told[1].contains("broke before the end of image"), "\(told)")
  }
}
