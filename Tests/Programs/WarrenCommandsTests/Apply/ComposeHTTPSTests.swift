import ClusterModel
import Ingress
import Manifests
import Testing

@testable import ManifestTestKit

@Suite struct ComposeHTTPSTests {
  private func https(_ value: String) throws -> [String] {
    let spec = try Documents().stack("services: {web: {image: app, x-warren: {https: \(value)}}}").services[0].spec
    try spec.validate()
    return spec.https.map(\.description)
  }

  @Test func theHTTPSFieldInComposeAcceptsOneHostNameOrAListAndNormalizesTheNames() throws {
    #expect(try https("App.Example.com.") == ["app.example.com"])
    #expect(try https("['xn--bcher-kva.test:81', '*.a.test']") == ["xn--bcher-kva.test:81", "*.a.test"])
  }

  @Test func anOverrideFileMayRepeatAnHTTPSNameWithAnotherPort() throws {
    let base = "services: {web: {image: app, x-warren: {https: [a.test]}}}"
    let set = try Documents().stack(base, "services: {web: {x-warren: {https: ['a.test:81', b.test]}}}")
    #expect(set.services[0].spec.https.map(\.description) == ["a.test:81", "b.test"])
  }

  @Test(arguments: [
    "''", "true", "192.0.2.1", "'https://a.test'", "a.test/path", "'a.test:0'", "'a.test:65536'", "'a.test:'",
    "bücher.test", "'a.*.test'", "'*.test'", "'-a.test'", "'a.test`)'", "'{{ 1 }}.test'", "{a: b}", "a..test",
  ])
  func anInvalidHTTPSNameIsRefused(value: String) {
    #expect(throws: (any Error).self) { try https(value) }
  }

  @Test func exportingTheIngressProxyAsAComposeFileAndParsingItGivesTheSameSpec() throws {
    var spec = IngressStack().spec
    spec.task.container.args.append("--log.format=\"$x\": y")
    spec.task.container.env = ["A=b"]
    spec.task.placement.constraints = ["node.labels.edge==yes"]
    for expected in [IngressStack().spec, spec] {
      let set = try Documents().stack(try IngressStack.composeFile(of: expected), name: nil)
      #expect(set.services.map(\.spec) == [expected])
    }
    spec.task.pidsLimit = 99
    #expect(try IngressStack.composeFile(of: spec).hasPrefix("# Changed in the running proxy"))
  }
}
