import ClusterModel
import SimulationEngine

/// A worker's state for one task: its copy of the task, and the container.
struct SimulatedContainer {
  enum Step {
    case begin, prepared, started, ready, unready
    case ended(RestartDecider.Outcome)
    case stopped
  }

  var task: ClusterTask
  var status: TaskStatus
  var restarts = RestartDecider()
  /// Incremented when the container stops or ends, so that events scheduled before that are ignored.
  var epoch = 0
  var ranFrom: VirtualTime = 0
  var isReported = true

  init(_ task: ClusterTask) {
    self.task = task
    status = task.status
  }

  var isProcess: Bool { [.starting, .running, .stopping].contains(status.state) }
}

/// A machine and its worker.
struct SimulatedWorker {
  let id: NodeID
  /// Whether the machine is on.
  var isAlive = true
  /// Whether the worker and the managers can reach each other.
  var isConnected = true
  /// Counts the node's absences, so that events of an earlier absence are ignored.
  var absence = 0
  /// The containers in the order in which their tasks were assigned.
  var containers: [SimulatedContainer] = []

  init(_ id: NodeID) { self.id = id }

  func position(of task: TaskID) -> Int? { containers.firstIndex { $0.task.id == task } }
}
