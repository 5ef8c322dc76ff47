import ClusterModel

/// A health check of something that the node cannot work without.
package struct SelfCheck: Sendable {
  /// A single word, such as `store` or `containerd`.
  let name: String
  /// Throws if the check fails. The probe must end soon after its task is cancelled.
  let probe: @Sendable () async throws -> Void

  package init(_ name: String, probe: @escaping @Sendable () async throws -> Void) {
    self.name = name
    self.probe = probe
  }

  /// Runs the probe, and returns why it failed, or nil if it passed.
  func reason(patience: Duration) async -> String? {
    do {
      try await withDeadline(patience) { try await probe() }
      return nil
    } catch is DeadlineExceeded {
      return "no answer within \(patience)"
    } catch {
      return WarrenError.message(of: error)
    }
  }
}
