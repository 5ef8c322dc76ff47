import OCI
import Testing

@Suite struct VersionTagTests {
  private let tags = """
    latest 16 17 16.3 16.4 16.10 17.0 17.2 18.0-rc1 18beta1 17.1-alpine 17.2-alpine 17.3-alpine3.21 20260101 v16.11
    0.7-pg16 0.8-pg16 0.9-pg17 16..4 99999999999999999999.1
    """.split(whereSeparator: \.isWhitespace).map(String.init)

  private func successors(of tag: String, among tags: [String]) throws -> String? {
    let version = try #require(VersionTag(tag))
    return version.successors(among: tags).map { newer in
      [newer.first(where: version.hasMajor), newer.first { !version.hasMajor(of: $0) }].map { $0?.text ?? "-" }
        .joined(separator: " ")
    }
  }

  @Test(arguments: [
    ("16.3", "16.10 17.2"), ("17.1-alpine", "17.2-alpine -"), ("16", "- 17"), ("17.2", "- -"), ("v16.3", "v16.11 -"),
    ("0.7-pg16", "0.8-pg16 -"),
  ])
  func onlyNewerTagsWithTheSameFormatCountAsUpdates(tag: String, expected: String) throws {
    #expect(try successors(of: tag, among: tags) == expected)
  }

  @Test(arguments: [
    ("version-6.4.16", "version-6.5.2 6.9.9 version-7.0.0", "version-6.5.2 version-7.0.0"),
    ("2025-06-03", "2025-05-30 2025-11-01 2026-01-02", "2026-01-02 -"),
    ("4.0.1-ls220", "4.0.1-ls219 4.0.1-ls1000 4.0.1-ls221", "4.0.1-ls1000 -"),
    ("5.1.2-r3-ls420", "5.1.4-r0-ls421 5.1.2-r4-ls422 5.2.0-rc1-ls9", "5.1.4-r0-ls421 -"),
    ("2026.8.19-5ffd32ca2", "2026.9.1-0a1b2c3d4 2026.8.19-fffffffff 2026.10.1", "2026.9.1-0a1b2c3d4 -"),
    ("2026.12.3", "2027.1.0 2027.2.0b1", "2027.1.0 -"),
    ("bookworm-20260101", "bookworm-20260301 trixie-20260401", "bookworm-20260301 -"),
    ("2019-latest", "2022-latest", "- 2022-latest"),
  ])
  func versionTagsInCommonFormatsAreOrderedCorrectly(tag: String, others: String, expected: String) throws {
    #expect(try successors(of: tag, among: others.split(separator: " ").map(String.init)) == expected)
  }

  @Test func anImageTagIsNotCheckedForUpdatesIfNoOtherTagHasTheSameFormat() throws {
    #expect(try successors(of: "1.2-build5", among: ["1.2-build5", "1.3-build6"]) == nil)
    #expect(try successors(of: "1.2", among: ["1.2", "latest"]) == "- -")
  }

  @Test(arguments: ["latest", "v", "", "sha-1234", "1."]) func parsingRejectsATagThatIsNotAVersion(tag: String) {
    #expect(VersionTag(tag) == nil)
  }
}
