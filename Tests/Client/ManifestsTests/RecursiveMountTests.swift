import ClusterModel
import Testing

@testable import ManifestTestKit
@testable import Manifests

@Suite struct RecursiveMountTests {
  private func file(_ recursive: String, readOnly: Bool = true) -> String {
    let mount = "{type: bind, source: /a, target: /b, read_only: \(readOnly), bind: {recursive: \(recursive)}}"
    return "services: {web: {image: nginx, volumes: [\(mount)]}}"
  }

  @Test(arguments: [("enabled", ""), ("writable", "writable"), ("readonly", "readonly")])
  func theRecursiveMountOptionIsReadFromComposeAndTheCommandLine(given: String, stored: String) throws {
    let spec = try Documents().spec(file(given))
    #expect(spec.task.container.mounts.map(\.recursive) == [stored])
    #expect(try MountText.parse("src=/a,dst=/b,readonly,bind-recursive=\(given)").recursive == stored)
  }

  @Test func aWritableMountCannotBeRecursivelyReadOnly() throws {
    #expect(try Documents().spec(file("writable", readOnly: false)).task.container.mounts.map(\.recursive) == [""])
    #expect(try Documents().refusal(file("readonly", readOnly: false)).contains("only a read-only bind mount"))
    #expect(try Documents().read(("f.yaml", file("disabled"))).unsupported.count == 1)
  }
}
