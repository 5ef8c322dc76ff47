import ClusterModel
import Foundation
import OCI
import Testing

@testable import Containerd

@Suite struct MissingControlTests {
  private static let version1 = [
    "memory/memory.limit_in_bytes", "memory/memory.memsw.limit_in_bytes", "cpu/cpu.cfs_quota_us", "cpu/cpu.shares",
    "pids/cgroup.procs",
  ]

  private func missing(with files: [String: String]) throws -> [ResourceControl] {
    let root = FileManager.default.temporaryDirectory.appending(path: "warren-cgroups-\(UUID().uuidString)")
    defer { try? FileManager.default.removeItem(at: root) }
    for (name, text) in files {
      let file = root.appending(path: name)
      try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
      try Data(text.utf8).write(to: file)
    }
    return ResourceControl.missing(under: root.path)
  }

  @Test(
    arguments: [
      ("none", []), ("memory/", [.memory]), ("memsw", [.swap]), ("cfs", [.cpuQuota]),
      ("cpu/", [.cpuQuota, .cpuWeight]),
      ("pids", [.pids]),
    ] as [(String, [ResourceControl])])
  func missingControlsOfCgroupV1AreFound(absent: String, expected: [ResourceControl]) throws {
    let files = Self.version1.filter { !$0.contains(absent) }.map { ($0, "") }
    #expect(try missing(with: Dictionary(uniqueKeysWithValues: files)) == expected)
  }

  @Test(
    arguments: [
      ("cpuset cpu io memory pids\n", true, []), ("cpuset cpu io pids\n", false, [.memory]),
      ("cpu memory pids\n", false, [.swap]), ("cpuset memory\n", true, [.cpuQuota, .cpuWeight, .pids]),
    ] as [(String, Bool, [ResourceControl])])
  func missingControlsOfCgroupV2AreFound(controllers: String, hasSwap: Bool, expected: [ResourceControl]) throws {
    let child = hasSwap ? "init.scope/memory.swap.max" : "init.scope/cgroup.procs"
    #expect(try missing(with: ["cgroup.controllers": controllers, child: ""]) == expected)
  }

  @Test(arguments: ResourceControl.allCases, [false, true])
  func onlyTheLimitThatTheKernelLacksIsLeftOutOfTheSpec(control: ResourceControl, isV2: Bool) throws {
    var facts = SpecBuilderTests.facts
    facts.cgroupV2 = isV2
    facts.missingControls = [control]
    let spec = try SpecBuilderTests.spec(facts: facts) { recipe in
      recipe.limits.memoryBytes = 64 << 20
      recipe.limits.nanoCPUs = 500_000_000
      recipe.reservations = recipe.limits
      recipe.spec.options.cpuShares = 512
    }
    let resources = spec.linux.resources
    #expect((resources.memory == nil) == (control == .memory))
    #expect((resources.memory?.swap == nil) == (control == .memory || control == .swap))
    #expect((resources.cpu?.quota == nil) == (control == .cpuQuota))
    #expect((resources.cpu?.shares == nil && resources.unified == nil) == (control == .cpuWeight))
    #expect((resources.pids == nil) == (control == .pids))
  }

  @Test func aTaskRequestsOnlyTheLimitsThatItNames() {
    var task = TaskSpec(container: ContainerSpec(image: "web"))
    func requested() -> [ResourceControl] { ResourceControl.allCases.filter { $0.isRequested(by: task) } }
    #expect(requested().isEmpty)
    task.limits.memoryBytes = 1 << 20
    #expect(requested() == [.memory])
    task.container.options.memorySwapBytes = 2 << 20
    task.container.options.cpuShares = 2
    task.limits.nanoCPUs = 1
    task.pidsLimit = 1
    #expect(requested() == ResourceControl.allCases)
  }
}
