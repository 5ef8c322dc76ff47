import ClientKit
import ClusterModel
import CommandKit
import Deploying
import Synchronization
import UnixSignals
import WarrenAPI
import WarrenProto

/// Waits for the exit of a container, for `wait` and for the commands that stay attached to a service's container.
struct ExitWait: Sendable {
  let client: WarrenClient
  let options: ClientSettings

  /// The status of a container that was removed before its exit could be read: that of a process killed by SIGKILL.
  private static let removed: Int32 = 137

  /// Returns the status of the container's next exit, or of its last one if it will not run again.
  func nextExit(of task: ClusterTask) async throws -> Int32 {
    if task.run == nil { return try await exit(of: task.id, after: task.status.lastExit) }
    // A poll could miss the exit of a run with `--rm`, which its client removes at once.
    let status = try await RunWatch(client: client, options: options, first: task.wire).wait(until: .complete).status
    return status.hasLastExit ? status.lastExit.code & 0xFF : Self.removed
  }

  /// Prints the logs and forwards SIGINT and SIGTERM until the container exits, and returns its status.
  /// - Parameter earlier: the container's last exit before it was started.
  func attach(to task: TaskID, after earlier: ExitStatus?, logs: ProjectLogs) async throws -> Int32 {
    var logs = logs
    logs.hasPrefix = false
    logs.keepsStreams = true
    logs.includes = { $0.taskID == task.rawValue }
    let signals = await UnixSignalsSequence(trapping: .sigint, .sigterm)
    let wasSignalled = Atomic(false)
    let control = ServiceControlCall(client: client, options: options)
    return try await logs.follow { [services = logs.services] _ in
      let code = try await withCancellation {
        // The third signal ends the command, because PID 1 ignores signals for which it has no handler.
        var count = 0
        for await signal in signals {
          count += 1
          if count == 3 { break }
          wasSignalled.store(true, ordering: .relaxed)
          try? await control.send("\(signal.rawValue)", toTask: task.rawValue)
        }
        return WarrenError(.cancelled, "interrupted three times; the container runs on; use 'warren docker stop'")
      } _: {
        try await exit(of: task, after: earlier)
      }
      // As in Docker, the restart policy does not undo Ctrl-C.
      let restarting = services.filter { $0.spec.task.restart.condition != .none }.map(\.spec.name)
      if wasSignalled.load(ordering: .relaxed), !restarting.isEmpty { try await control.run(.stop, on: restarting) }
      return code
    }
  }

  /// Polls the task, and tolerates a restart of the daemon.
  private func exit(of id: TaskID, after earlier: ExitStatus?) async throws -> Int32 {
    var answeredAt = ContinuousClock.now
    while true {
      do {
        let status = try TaskStatus(wire: await client.task(id.rawValue, options.callOptions).status)
        if status.lastExit?.at != earlier?.at || status.isStopped || status.state.isTerminal {
          // A container that was lost, or could not start, has the status -1. Docker gives 255 for that.
          return (status.lastExit?.code ?? 0) & 0xFF
        }
        answeredAt = .now
      } catch  where ErrorKind(error) == .notFound {
        return Self.removed
      } catch  where ErrorKind(error) == .unavailable && .now < answeredAt + .seconds(60) {}
      try await Task.sleep(for: .milliseconds(200))
    }
  }
}
