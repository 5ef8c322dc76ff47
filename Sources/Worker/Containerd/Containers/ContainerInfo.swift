/// One of Warren's containers, as containerd reports it.
package struct ContainerInfo: Hashable, Sendable, Identifiable {
  package enum State: Hashable, Sendable {
    /// The container exists, and its first process waits to be started.
    case created
    case running
    case paused
    case stopped
    /// containerd has the container's record, but no process or exit code. Either creation was interrupted, or the
    /// machine or the shim died.
    case lost
    /// The container's shim did not answer containerd in time.
    case unknown
    /// Only the container's snapshot is left.
    case leftover
  }

  package var id: String
  package var labels: [String: String] = [:]
  package var image = ""
  /// The caller's data from `ContainerRecipe.memo`. Empty if the container's record is gone.
  package var memo: [UInt8] = []
  package var state: State
  /// The first process's pid; 0 unless the container is created, running or paused.
  package var pid = 0
  /// Nil unless the container is stopped.
  package var exitCode: Int32?
}
