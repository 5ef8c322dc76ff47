import Foundation
import Glibc

/// Kills a process and its descendants from the leaves up, so that each is reaped by its own parent.
///
/// Killing a parent first hands its children to the container's process 1, which may never reap them. The drawback is
/// that a parent runs for a moment after its child was killed. Files: proc_pid_stat(5), proc_tid_children(5).
struct ProcessTree {
  private let deadline: ContinuousClock.Instant

  /// Kills `root` and its descendants. Returns after `limit` at the latest, even if some processes are still alive.
  static func kill(_ root: Int32, within limit: Duration = .milliseconds(500)) async {
    await withCheckedContinuation { continuation in
      Thread.detachNewThread {
        ProcessTree(deadline: .now + limit).kill(root)
        continuation.resume()
      }
    }
  }

  private func kill(_ pid: Int32) {
    // Stop the process first, so that it cannot fork after its children have been listed.
    while ContinuousClock.now < deadline, Glibc.kill(pid, SIGSTOP) == 0 {
      spin { [nil, "T", "Z"].contains(Self.state(of: pid)) }
      let children = Self.children(of: pid)
      if children.isEmpty {
        Glibc.kill(pid, SIGKILL)
        return spin { [nil, "Z"].contains(Self.state(of: pid)) }
      }
      children.forEach(kill)
      Glibc.kill(pid, SIGCONT)
      spin { children.contains { Glibc.kill($0, 0) != 0 } }
    }
  }

  /// Busy-waits instead of sleeping, because a shell loop starts its next child within microseconds.
  private func spin(until isDone: () -> Bool) {
    let end = ContinuousClock.now + .milliseconds(50)
    while !isDone(), ContinuousClock.now < end { sched_yield() }
  }

  private static func state(of pid: Int32) -> Character? {
    let stat = kernelText("/proc/\(pid)/stat")
    return stat.lastIndex(of: ")").flatMap { stat[$0...].dropFirst(2).first }
  }

  /// The children of all of the process's threads, including zombies.
  private static func children(of pid: Int32) -> [Int32] {
    let threads = fileNames(in: "/proc/\(pid)/task")
    return threads.flatMap {
      kernelText("/proc/\(pid)/task/\($0)/children").split(separator: " ").compactMap { Int32($0) }
    }
  }
}
