import OCI
import Testing

@Suite struct VersionTagTests {
  private let tags = """
    latest 16 17 16.3 16.4 16.10 17.0 17.2 18.0-rc1 18beta1 17.1-alpine 17.2-alpine 17.3-alpine3.21 20260101 v16.11
    0.7-pg16 0.8-pg16 0.9-pg17 16..4 99999999999999999999.1
    """.split(whereSeparator: \.isWhitespace).map(String.init)

  @Test(arguments: [
    ("16.3", "16.10 17.2"), ("17.1-alpine", "17.2-alpine -"), ("16", "- 17"), ("17.2", "- -"), ("v16.3", "v16.11 -"),
    ("0.7-pg16", "0.8-pg16 -"),
  ])
  func aNewerTagHasTheSameShape(tag: String, expected: String) throws {
    let newer = try #require(VersionTag(tag)).successors(among: tags)
    #expect("\(newer.sameMajor ?? "-") \(newer.newMajor ?? "-")" == expected)
  }

  @Test(arguments: ["latest", "v", "", "sha-1234", "1."]) func otherTagsHaveNoVersion(tag: String) {
    #expect(VersionTag(tag) == nil)
  }
}
