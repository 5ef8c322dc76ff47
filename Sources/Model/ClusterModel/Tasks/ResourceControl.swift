/// A kind of limit that a kernel may be unable to enforce. As with Docker, a container then runs without that limit.
package enum ResourceControl: String, CaseIterable, Sendable {
  // Do not change these texts. They are part of `warning`, which managers and clients match exactly.
  case memory = "memory limits"
  case swap = "swap limits"
  case cpuQuota = "CPU limits"
  case cpuWeight = "CPU shares"
  case pids = "process limits"

  /// The warning in the status of a task whose container runs without this control.
  package var warning: String { "its node's kernel cannot enforce \(rawValue), so it runs without them" }

  /// How the owner of a machine gets this control.
  package var cure: String {
    switch self {
    case .memory:
      "add 'cgroup_enable=memory' to the kernel's command line (Raspberry Pi: /boot/firmware/cmdline.txt) "
        + "and boot again"
    case .swap: "add 'swapaccount=1' to the kernel's command line and boot again"
    case .cpuQuota, .cpuWeight: "use a kernel that has the cpu cgroup, with CONFIG_CFS_BANDWIDTH"
    case .pids: "use a kernel that has the pids cgroup"
    }
  }

  /// Whether the task asks for this control. The default limits on swap and processes do not count.
  package func isRequested(by task: TaskSpec) -> Bool {
    let options = task.container.options
    return switch self {
    case .memory: task.limits.memoryBytes > 0 || task.reservations.memoryBytes > 0
    case .swap: task.limits.memoryBytes > 0 && options.memorySwapBytes > 0
    case .cpuQuota: task.limits.nanoCPUs > 0
    case .cpuWeight: options.cpuShares > 0 || task.reservations.nanoCPUs > 0
    case .pids: task.pidsLimit > 0
    }
  }
}

extension [ResourceControl] {
  /// The controls' names, for a message.
  package var names: String { map(\.rawValue).joined(separator: ", ") }
  package var cure: String { map(\.cure).distinct(by: \.self).joined(separator: "; ") }
}
