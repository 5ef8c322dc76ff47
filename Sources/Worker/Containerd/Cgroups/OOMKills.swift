/// Asks the kernel how many processes of a cgroup the out-of-memory killer has ended.
///
/// The cgroup outlives its processes until the container is deleted, so the count is available even if containerd's OOM
/// event was missed.
enum OOMKills {
  /// Returns 0 if the count cannot be read. `cgroup` is an absolute path, as in the container's spec.
  static func count(cgroup: String) async -> Int {
    for file in ["/sys/fs/cgroup\(cgroup)/memory.events", "/sys/fs/cgroup/memory\(cgroup)/memory.oom_control"] {
      if let text = fileText(file) { return parse(text) }
    }
    return 0
  }

  /// Reads the `oom_kill` line, which has the same format in cgroup v1 and v2.
  static func parse(_ text: String) -> Int {
    text.split(separator: "\n").first { $0.hasPrefix("oom_kill ") }.flatMap { Int($0.dropFirst(9)) } ?? 0
  }
}
