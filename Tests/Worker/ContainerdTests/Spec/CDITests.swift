import ClusterModel
import OCI
import Testing

@testable import Containerd

@Suite struct CDITests {
  private static func file(_ name: String, _ edits: String = "{}") -> String {
    "{cdiVersion: 0.7.0, kind: example.com/card, devices: [{name: \(name), containerEdits: \(edits)}]}"
  }

  @Test func laterCDIDirectoriesTakePrecedenceAndInvalidFilesAreSkipped() async throws {
    let files = [
      "etc/a.yaml": Self.file("0", "{env: [A=etc]}"), "run/a.yaml": Self.file("0", "{env: [A=run]}"),
      "run/b.yaml": Self.file("twice"), "run/c.yaml": Self.file("twice"), "run/d.json": "{", "run/e.txt": "{",
      "run/f.yaml": Self.file("hook", "{hooks: [{hookName: never, path: /a}]}"),
    ]
    try await RegistryClientTests.temporary(files) { directory in
      let registry = CDIRegistry(directories: ["\(directory)/etc", "\(directory)/run"])
      let edits = try registry.edits(for: registry.names)
      #expect(edits.map(\.env) == [["A=run"]])
      #expect(registry.problems.count == 3)
      #expect(throws: WarrenError.self) { try registry.edits(for: ["example.com/card=twice"]) }
    }
  }

  @Test func aCDIDeviceGetsTheHostDevicesMajorAndMinorNumbersAndFailsIfThatDeviceIsMissing() throws {
    func spec(from source: String) throws -> RuntimeSpec {
      var facts = SpecBuilderTests.facts
      facts.cdiEdits = [.init(deviceNodes: [.init(path: "/dev/card", hostPath: source, permissions: "r")])]
      let recipe = SpecBuilderTests.recipe { $0.spec.user = "web" }
      return try SpecBuilder(recipe: recipe, facts: facts, users: SpecBuilderTests.users, cgroupRoot: "w").build()
    }
    let linux = try spec(from: "/dev/fuse").linux
    let card = RuntimeSpec.Device(
      path: "/dev/card", type: "c", major: 10, minor: 229, fileMode: 0o666, uid: 1000, gid: 1000)
    #expect(linux.devices == [card])
    #expect(linux.resources.devices?.last == .init(allow: true, type: "c", major: 10, minor: 229, access: "r"))
    #expect(throws: WarrenError.self) { try spec(from: "/dev/gone") }
  }
}
