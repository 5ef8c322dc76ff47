import ClusterModel

extension Containers {
  /// Keeps a running container's log driver alive until the task is cancelled. See `LogDriverKeeper`.
  package func keepLogDriver(of id: String, warn: (String) -> Void) async throws {
    // A child task frees the calls' frames when it ends.
    async let keeper = logDriverKeeper(of: id)
    try await keeper?.run(warn: warn)
  }

  private func logDriverKeeper(of id: String) async throws -> LogDriverKeeper? {
    var first = try? await process(id)
    // Wait while containerd or the shim does not answer.
    while first == nil || first?.status == .unknown {
      try await Task.sleep(for: .seconds(5))
      first = try? await process(id)
    }
    guard let first, first.status != .stopped, let settings = LogDriver.settings(in: first.stdout),
      let shim = TaskProcess(stat: kernelText("/proc/\(first.pid)/stat"), uptime: .zero)?.parentPID
    else { return nil }
    return LogDriverKeeper(program: configuration.logDriver, settings: settings, shim: shim)
  }
}
