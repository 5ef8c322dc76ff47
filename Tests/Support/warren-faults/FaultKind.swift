/// The faults that can be injected, named as in `run.sh`.
enum FaultKind: String, CaseIterable, Sendable {
  /// The daemon is killed with SIGKILL, and started again later.
  case kill
  /// The daemon is paused with SIGSTOP, and resumed with SIGCONT.
  case pause
  /// The machine loses power: all its processes end at once, and its disk stays. Later it boots and starts the daemon.
  case power
  /// The machine's link is cut in both directions. `cutIn` and `cutOut` cut only incoming or outgoing traffic.
  case cut
  case cutIn = "cut-in"
  case cutOut = "cut-out"
  /// The link is limited to 256 kbit/s, with a queue of 400 ms in each direction.
  case slow
  /// Every fifth packet is lost each way.
  case lossy
  /// containerd is killed with SIGKILL, and the daemon must restart it.
  case containerd
  /// All managers' daemons are killed with SIGKILL, and then started at once.
  case restartAll = "restart-all"
  /// The spare machine joins as a manager or a worker.
  case joinManager = "join-manager"
  case joinWorker = "join-worker"
  /// The spare machine leaves by itself after a drain, or is removed through a manager.
  case leave, remove

  /// How long the fault lasts, in milliseconds; nil if it is instantaneous.
  var duration: ClosedRange<Int>? {
    switch self {
    case .kill: 300...4000
    case .power: 500...5000
    case .pause: 500...6000
    case .cut, .cutIn, .cutOut: 1000...8000
    case .slow, .lossy: 2000...8000
    case .restartAll: 200...2000
    case .containerd, .joinManager, .joinWorker, .leave, .remove: nil
    }
  }

  static let ofManagers: [FaultKind] = [.kill, .pause, .power, .cut, .cutIn, .cutOut, .slow, .lossy, .restartAll]
  static let ofWorkers: [FaultKind] = [.kill, .pause, .power, .cut, .cutIn, .cutOut, .slow, .lossy, .containerd]
}
