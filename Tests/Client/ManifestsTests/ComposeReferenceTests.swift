import ClusterModel
import Testing

@testable import ManifestTestKit
@testable import Manifests

/// Tests services that refer to other services and files.
struct ComposeReferenceTests {
  private func startOrder(_ services: String) throws -> [[String]] {
    try Documents().stack("services: {\(services)}").services.map(\.spec.startsAfter)
  }

  @Test func anIndirectDependencyCycleIsNamedInTheError() throws {
    let services = "a: {image: x, depends_on: [b]}, b: {image: x, depends_on: [c]}, c: {image: x, depends_on: [b]}"
    #expect(try Documents().refusal("services: {\(services)}").contains("the next: b after c after b;"))
  }

  @Test func aSharedDependencyIsNotACycle() throws {
    let services = "a: {image: x, depends_on: [c, b]}, b: {image: x, depends_on: [c]}, c: {image: x}"
    #expect(try startOrder(services) == [["shop_c", "shop_b"], ["shop_c"], []])
  }

  @Test func aNetworkModeWithAnEmptyContainerNameIsRefused() throws {
    let text = "services: {a: {image: x}, b: {image: x, network_mode: 'container:${UNSET}'}}"
    #expect(try Documents().refusal(text).contains("'' is not a service here"))
  }

  @Test func aFileThatManyServicesExtendIsReadOnce() throws {
    let files = ["dir/base.yaml": "services: {base: {image: 'x:$TAG'}}"]
    let documents = Documents(environment: ["TAG": "2"], files: files)
    // Use more services than the limit of 1000 file reads.
    let services = (0...1000).map { "  s\($0): {extends: {file: base.yaml, service: base}}\n" }
    let images = try documents.stack("services:\n" + services.joined()).services.map(\.spec.task.container.image)
    #expect(images == Array(repeating: "x:2", count: 1001))
  }

  @Test(arguments: ["!reset []", "!override [KILL]"])
  func aThirdComposeFileAppendsToAListThatTheSecondFileResetOrOverrode(_ middle: String) throws {
    let set = try Documents().stack(
      "services: {a: {image: x, cap_add: [CHOWN]}}", "services: {a: {cap_add: \(middle)}}",
      "services: {a: {cap_add: [MKNOD]}}")
    let expected = middle.contains("KILL") ? ["KILL", "MKNOD"] : ["MKNOD"]
    #expect(set.services.map(\.spec.task.container.capAdd) == [expected])
  }
}
