import Foundation
import Glibc

/// Ends a process and its descendants from the leaves up, so that each is reaped by its own parent.
///
/// A killed process must not be left to the container's process 1: PostgreSQL takes it for a crashed server process. So
/// there is no time limit, however little CPU the container gets, and a child whose parent would not reap it is left to
/// end by itself, as under Docker. The drawback is that a parent runs for a moment after its child was killed.
/// Files: proc_pid_stat(5), proc_pid_status(5), proc_pid_wchan(5), proc_tid_children(5).
struct ProcessTree {
  /// After a long wait, a pid may be that of another process.
  let isInContainer: @Sendable (Int32) -> Bool

  /// How often a parent is found with new children before it is killed without them.
  private static let mostRounds = 100

  func end(_ root: Int32) async {
    await withCheckedContinuation { continuation in
      Thread.detachNewThread {
        if isInContainer(root) { kill(root) }
        continuation.resume()
      }
    }
  }

  /// Whether the process has children that its end would leave to a PostgreSQL that is process 1.
  static func wouldOrphanToPostgres(_ pid: Int32) -> Bool {
    !children(of: pid).isEmpty && ["postgres\n", "postmaster\n"].contains(kernelText("/proc/\(pid)/root/proc/1/comm"))
  }

  private func kill(_ pid: Int32) {
    let reaps = Self.reapsChildren(pid)
    for round in 1... {
      // Stop the process first, so that it cannot fork after its children have been listed.
      guard Glibc.kill(pid, SIGSTOP) == 0 else { return }
      wait { [nil, "T", "t", "Z"].contains(Self.state(of: pid)) }
      let children = Self.children(of: pid)
      if children.isEmpty || !reaps || round > Self.mostRounds { break }
      children.forEach(kill)
      guard isInContainer(pid) else { return }
      resume(pid, untilReaped: children)
    }
    Glibc.kill(pid, SIGKILL)
    wait { [nil, "Z"].contains(Self.state(of: pid)) }
  }

  /// Busy-waits at first, because a shell loop starts its next child within microseconds.
  private func resume(_ pid: Int32, untilReaped children: [Int32]) {
    func areReaped() -> Bool { children.allSatisfy { Glibc.kill($0, 0) != 0 } }
    let start = ContinuousClock.now
    Glibc.kill(pid, SIGCONT)
    while !areReaped(), .now - start < .milliseconds(200) { sched_yield() }
    // A process that waits for the CPU is in the state R. One that sleeps has had its chance.
    wait { areReaped() || .now - start > .seconds(1) && !["R", "D"].contains(Self.state(of: pid)) }
  }

  private func wait(until isDone: () -> Bool) {
    while !isDone() { usleep(2000) }
  }

  /// Whether the process handles SIGCHLD, as shells do, or is waiting for a child or its output. The last command of
  /// `sh -c 'a & b'` replaces the shell, and knows nothing of its child.
  private static func reapsChildren(_ pid: Int32) -> Bool {
    let masks = kernelText("/proc/\(pid)/status").matches(of: /Sig(?:Cgt|Ign):\s*([0-9a-f]+)/)
    return masks.contains { (UInt64($0.1, radix: 16) ?? 0) & 1 << UInt64(SIGCHLD - 1) != 0 }
      || kernelText("/proc/\(pid)/wchan").contains(/wait|pipe|poll/)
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
