import ClusterModel
import NIOHTTP1
import OCI
import Testing

@testable import Containerd

@Suite struct RegistryTagsTests {
  private static let firstPage = FakeRegistry.Response.json(
    .ok, #"{"tags":["1"]}"#, ["Link": #"</v2/team/app/tags/list?last=1&n=1>; rel="next""#])

  private func tags(secondPage: FakeRegistry.Response) async throws -> [String] {
    let handler: FakeRegistry.Handler = { request, _ in request.uri.contains("last=1") ? secondPage : Self.firstPage }
    return try await FakeRegistry.with(handler) { server in
      try await RegistryClientTests.client(for: server) { client, reference, _ in try await client.tags(of: reference) }
    }
  }

  @Test func allPagesOfATagListAreRead() async throws {
    #expect(try await tags(secondPage: .json(.ok, #"{"tags":["2"]}"#)) == ["1", "2"])
  }

  @Test func anIncompleteTagListIsAnError() async {
    for page in [.json(.tooManyRequests, "", ["Retry-After": "3600"]), .json(.ok, "<html>"), Self.firstPage] {
      await #expect(throws: WarrenError.self) { try await tags(secondPage: page) }
    }
  }

  @Test func tagListPaginationUsesOnlyTheQueryStringOfTheNextLink() {
    let links = [#"</a?last=0>; rel="previous", <https://other.invalid/b?last=2&ns=x>; rel=next"#]
    #expect(RegistryClient.nextQuery(in: links) == "last=2")
  }
}
