import ClusterModel
import OCI
import Testing

@testable import Containerd

@Suite struct ReadOnlyMountTests {
  private func options(recursive: String = "", readOnly: Bool = true, isSupported: Bool = true) throws -> [String]? {
    var facts = SpecBuilderTests.facts
    facts.hasRecursiveReadOnly = isSupported
    var mount = Mount(kind: .bind, source: "/srv", target: "/data", readOnly: readOnly)
    mount.recursive = recursive
    return try SpecBuilderTests.spec(facts: facts) { $0.spec.mounts = [mount] }
      .mounts.first { $0.destination == "/data" }?.options
  }

  @Test func aReadOnlyMountIsRecursiveUnlessToldOtherwise() throws {
    #expect(try options() == ["rbind", "rprivate", "ro", "rro"])
    #expect(try options(recursive: "readonly") == ["rbind", "rprivate", "ro", "rro"])
    #expect(try options(recursive: "writable") == ["rbind", "rprivate", "ro"])
    #expect(try options(readOnly: false) == ["rbind", "rprivate", "rw"])
  }

  @Test func onAnOldKernelAReadOnlyMountFailsOnlyIfRecursionWasRequested() throws {
    #expect(try options(isSupported: false) == ["rbind", "rprivate", "ro"])
    let error = #expect(throws: WarrenError.self) { try options(recursive: "readonly", isSupported: false) }
    #expect(error?.message.contains("needs Linux 5.12") == true)
  }
}
