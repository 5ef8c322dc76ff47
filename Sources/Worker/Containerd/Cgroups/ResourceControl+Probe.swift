package import ClusterModel
import Glibc

extension ResourceControl {
  /// The controls that this machine's kernel lacks. Swap is not listed beside memory, whose cgroup provides both.
  package static func missing(under root: String = "/sys/fs/cgroup") -> [ResourceControl] {
    func exists(_ file: String) -> Bool { access("\(root)/\(file)", F_OK) == 0 }
    let isV2 = exists("cgroup.controllers")
    let controllers = kernelText("\(root)/cgroup.controllers").split(whereSeparator: \.isWhitespace)
    func has(_ controller: Substring, v1 file: String) -> Bool {
      isV2 ? controllers.contains(controller) : exists("\(controller)/\(file)")
    }
    let missing = allCases.filter { control in
      switch control {
      case .memory: !has("memory", v1: "memory.limit_in_bytes")
      // The root of cgroup v2 has no `memory.swap.max`, so look at its children.
      case .swap where isV2: !fileNames(in: root).contains { exists("\($0)/memory.swap.max") }
      case .swap: !exists("memory/memory.memsw.limit_in_bytes")
      case .cpuQuota: !has("cpu", v1: "cpu.cfs_quota_us")
      case .cpuWeight: !has("cpu", v1: "cpu.shares")
      case .pids: !has("pids", v1: "cgroup.procs")
      }
    }
    return missing.filter { $0 != .swap || !missing.contains(.memory) }
  }
}
