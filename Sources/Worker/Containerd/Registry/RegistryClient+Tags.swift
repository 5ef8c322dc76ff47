import AsyncHTTPClient
import ClusterModel
import FoundationEssentials
import NIOHTTP1
import OCI
import RegistryHosts

// https://github.com/opencontainers/distribution-spec/blob/main/spec.md#listing-tags
extension RegistryClient {
  private struct TagPage: Decodable {
    var tags: [String]?
  }

  private static let mostTagPages = 1000
  private static let mostTagBytes = 16 << 20

  /// Returns all tags of the repository. Throws if the list is incomplete, since it might lack the newest tag.
  func tags(of reference: ImageReference) async throws -> [String] {
    let subject = "the tags of \(reference.name)"
    var tags: [String] = []
    var size = 0
    var query = "n=1000"
    for _ in 0..<Self.mostTagPages where size < Self.mostTagBytes {
      let (bytes, links) = try await retrying {
        try await get(
          "tags/list?\(query)", of: reference.repository, subject: subject, capability: .resolve, headers: [:]
        ) { response, endpoint in
          let bytes = try await Self.collect(response, limit: Self.mostTagBytes, endpoint: endpoint, subject: subject)
          return (bytes, response.headers["Link"])
        }
      }
      guard let page = try? JSONDecoder().decode(TagPage.self, from: Data(bytes)) else {
        throw WarrenError(.unavailable, "the registry \(registry) sent no list for \(subject): check any proxy.")
      }
      tags += page.tags ?? []
      size += bytes.count
      guard let next = Self.nextQuery(in: links) else { return tags }
      if next == query { break }
      query = next
    }
    throw WarrenError(.resourceExhausted, "the list of \(subject) does not end: look at the registry's own pages.")
  }

  /// Returns the query of the `next` link (RFC 8288). The rest of the link is ignored, so a registry cannot direct the
  /// request to another server.
  static func nextQuery(in links: [String]) -> String? {
    let link = links.joined(separator: ",").firstMatch(of: /<[^>?]*\?([^>]*)>[^<]*rel="?next/)
    return link?.1.split(separator: "&").filter { !$0.hasPrefix("ns=") }.joined(separator: "&")
  }
}
