import ClusterModel
import Containerd

extension TaskMachine {
  /// If a container exits within this time after an out-of-memory kill, the kill counts as the cause of the exit.
  private static let memoryKillEffect = Duration.seconds(60)

  private var knownMemoryKills: MemoryKills? {
    record.status.memoryKills.flatMap { $0.attempt == record.status.attempt ? $0 : nil }
  }

  mutating func noteMemoryKills(_ count: Int, now: Timestamp) -> [Action] {
    guard count > knownMemoryKills?.count ?? 0 else { return [] }
    record.status.memoryKills = MemoryKills(attempt: record.status.attempt, count: count, lastAt: now)
    return [.save, .report(record.status)]
  }

  /// Returns the exit status of a container that the worker stopped. Earlier out-of-memory kills are recorded in the
  /// task's status, but are not given as the cause of the exit.
  mutating func stopped(_ exit: ExitStatus, now: Timestamp) -> ExitStatus {
    _ = noteMemoryKills(exit.memoryKills, now: now)
    return exit.memoryKills > 0 ? exit.withoutMemoryKills : exit
  }

  /// Returns the exit status without the old out-of-memory kills that the container survived. The kernel's counter
  /// includes those kills, although they did not cause the exit.
  func withoutEarlierMemoryKills(_ exit: ExitStatus) -> ExitStatus {
    var exit = exit
    let kills = exchange(&exit.memoryKills, with: 0)
    guard let known = knownMemoryKills, known.count == kills, exit.at - known.lastAt > Self.memoryKillEffect else {
      return exit
    }
    return exit.withoutMemoryKills
  }
}

extension ExitStatus {
  fileprivate var withoutMemoryKills: ExitStatus {
    ExitStatus(code: code, reason: Containers.reason(code: code, outOfMemory: false), at: at)
  }
}
