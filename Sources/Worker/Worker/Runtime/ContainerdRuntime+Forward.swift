import ClusterModel
import HealthProbes

extension ContainerdRuntime {
  /// Connects to a port of the container, as a client in its network would, or else on its loopback.
  func connect(
    to port: UInt16, of status: TaskStatus, input: AsyncStream<ExecInput>
  ) async throws -> AsyncThrowingStream<ExecOutput, any Error> {
    // The process knows its namespace, which may be the host's or another container's.
    try await ForwardedConnection.open(
      to: port, in: "/proc/\(status.pid)/ns/net", at: [status.address, "127.0.0.1", "::1"].filter { !$0.isEmpty },
      input: input)
  }
}
