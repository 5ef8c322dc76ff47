/// One container of ours, as containerd knows it.
package struct ContainerInfo: Hashable, Sendable, Identifiable {
  package enum State: Hashable, Sendable {
    /// Made, its first process waits to be started.
    case created
    case running
    case paused
    case stopped
    /// Recorded, but nothing runs and no exit is known: its creation was cut short, or the machine or its shim died.
    case lost
    /// Its shim did not answer containerd in time.
    case unknown
    /// Only its snapshot is left.
    case leftover
  }

  package var id: String
  package var labels: [String: String] = [:]
  package var image = ""
  /// The recipe's; empty when only a snapshot or a process is left.
  package var memo: [UInt8] = []
  package var state: State
  /// 0 unless created, running or paused.
  package var pid = 0
  /// When stopped.
  package var exitCode: Int32?
}
