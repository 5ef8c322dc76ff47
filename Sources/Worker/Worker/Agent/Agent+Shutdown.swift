import ClusterModel
import Logging

extension Agent {
  package func expectStop() async { await reconcilers.expectStop() }

  /// Flags the coming reboot in all further reports, so that the leader does not conclude that the node is back.
  package func expectShutdown() async {
    reboot = OrderedRestart(.reboot, deadline: .epoch)
    await reconcilers.expectShutdown()
  }

  /// Stops every container with its configured stop signal and timeout, because the machine is shutting down.
  ///
  /// The stops are neither journaled nor reported. After the next boot it looks as if the machine had crashed, so the
  /// tasks restart at once, whatever their exit codes were.
  package func stopContainersForShutdown() async {
    isShuttingDown = true
    for supervisor in supervisors.values { supervisor.detach() }
    let records: [TaskRecord]
    do { records = try await journal.load() } catch {
      return logger.error("shutdown.journal-unreadable", metadata: ["error": "\(error)"])
    }
    let containers = records.filter { !$0.status.state.isTerminal }.map(\.container)
    logger.notice("shutdown.stopping-containers", metadata: ["containers": "\(containers.count)"])
    for wave in Self.stopOrder(containers) {
      await withDiscardingTaskGroup { group in
        for container in wave { group.addTask { await self.stop(container) } }
      }
    }
    await reconcilers.shutDown { [runtime] in
      let found = try? await withDeadline(.seconds(10)) { try await runtime.containers() }
      return found?.contains { if case .running = $0.state { true } else { false } } == false
    }
  }

  /// Splits containers into groups that are stopped in turn, so that each container stops before its dependencies.
  static func stopOrder(_ containers: [TaskContainer]) -> [[TaskContainer]] {
    if containers.isEmpty { return [] }
    let needed = Set(containers.flatMap(\.task.startsAfter).map { $0.lowercased() })
    let later = containers.filter { needed.contains($0.task.serviceName.lowercased()) }
    // The dependencies form a cycle, which can happen if the journal missed an update. Stop the rest together.
    if later.count == containers.count { return [containers] }
    return [containers.filter { !needed.contains($0.task.serviceName.lowercased()) }] + stopOrder(later)
  }

  private func stop(_ container: TaskContainer) async {
    do { _ = try await lifecycle.stop(container) } catch {
      logger.warning("task.stop-failed", metadata: ["task": "\(container.task.id)", "error": "\(error)"])
    }
  }
}
