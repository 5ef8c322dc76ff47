import ClusterModel
import OCI
import TestKit
import Testing

@testable import ManifestTestKit
@testable import Manifests

@Suite struct HostileInputTests {
  private func chain(_ count: Int, _ link: (_ previous: String) -> String) -> String {
    "x-0: &a0 [x]\n" + (1...count).map { "x-\($0): &a\($0) \(link("*a\($0 - 1)"))\n" }.joined()
  }

  @Test func yamlAliasesCountTowardsTheLimitsAtTheirExpandedSize() throws {
    let nested = chain(40) { "[\($0), \($0), \($0)]" } + "*a40 : 1\n"
    #expect(try Documents().refusal(nested).hasPrefix("f.yaml:11:"))
    #expect(
      try Documents().refusal(chain(100_000) { "[\($0)]" }).hasPrefix("f.yaml:64:13: values are nested too deeply"))
    let large =
      "x-s: &s \(String(repeating: "a", count: 1 << 20))\ncommand: [\(String(repeating: "*s, ", count: 5000))]\n"
    #expect(try Documents().refusal(large).hasPrefix("f.yaml:2:67: the file is too large"))
    #expect(try Documents().refusal("x: &l [a]\n*l : 1\n").hasPrefix("f.yaml:2:1: a key must be a string"))
    #expect(
      try Documents().refusal(String(repeating: "[", count: 100) + String(repeating: "]", count: 100)).hasPrefix(
        "f.yaml:1:65: values are nested too deeply"))
  }

  @Test func anEnvFileWhoseVariablesGrowExponentiallyIsRefused() throws {
    let doubling = "A=x\n" + String(repeating: "A=$A$A\n", count: 100)
    let refusal = try Documents(files: ["dir/.env": doubling]).refusal("services: {web: {image: nginx}}")
    #expect(refusal.hasPrefix("dir/.env:24:1: variables and env files add up"), "\(refusal)")
  }

  @Test func aFuzzedEnvFileParsesOrFailsWithALineNumber() {
    var read = 0
    for text in Fuzzer.texts("# note\nexport A=1 # c\nB='x\ny'\r\nC=\"a\\n\\$ \\\"\"\nD\né=ü\n") {
      do {
        let entries = try EnvironmentFile.parse(text, file: ".env") { value, _, _ in value }
        #expect(entries.allSatisfy { !$0.key.isEmpty && !$0.key.utf8.contains(UInt8(ascii: "=")) }, "\(text)")
        read += 1
      } catch { #expect(((error as? DocumentError)?.place.line ?? 0) > 0, "\(text)") }
    }
    #expect(read > 100)
  }

  @Test func interpolatingFuzzedTextTerminatesAndEscapedTextExpandsToTheOriginal() throws {
    var expanded = 0
    for text in Fuzzer.texts("$A ${A} $$ ${B:-${A:+x$$}} ${A?é} ${C-}") {
      let variables = ComposeVariables { $0 == "A" ? "${A}" : nil }
      if (try? variables.expand(text) { _ in }) != nil { expanded += 1 }
      let escaped = String(String.UnicodeScalarView(text.unicodeScalars.flatMap { $0 == "$" ? [$0, $0] : [$0] }))
      #expect(try variables.expand(escaped) { _ in } == text)
    }
    #expect(expanded > 100)
  }

  @Test func fuzzedImageReferencesSurviveARoundTrip() throws {
    let digest = "sha256:" + String(repeating: "ab", count: 32)
    let references = Fuzzer.texts("nginx", "a.b:5000/c-d/e__f:1.2", "[::1]:5000/a@\(digest)", "localhost/a:b@\(digest)")
      .compactMap {
        try? ImageReference($0)
      }
    #expect(references.count > 100)
    for reference in references { #expect(try ImageReference(reference.description) == reference) }
  }
}
