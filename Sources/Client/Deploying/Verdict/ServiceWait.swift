package import ClientKit
import ClusterModel
import CommandKit
import GRPCCore
package import WarrenAPI
package import WarrenProto

/// Waits until the leader reports whether a change to one service has succeeded.
///
/// A wait throws `failedPrecondition` if the change failed, `notFound` if someone deletes the service,
/// `deadlineExceeded` on a timeout, or `cancelled` after Ctrl-C.
package struct ServiceWait {
  private let client: WarrenClient
  private let options: ClientSettings

  package init(_ client: WarrenClient, _ options: ClientSettings) {
    self.client = client
    self.options = options
  }

  /// Returns a note for each down node that has a task of the service, because scaling does not wait for down nodes.
  /// Call this before scaling down, which immediately deletes the surplus tasks on those nodes from the store.
  package func notesOnDownNodes(ofService name: String) async throws -> [String] {
    let down = Set(try await client.allNodes(options.callOptions).filter { $0.state == .down }.map(\.id))
    if down.isEmpty { return [] }
    let tasks = try await unlessMissing {
      try await client.allTasks(service: name, currentOnly: true, options.callOptions)
    }
    return down.intersection((tasks ?? []).map(\.nodeID)).sorted().map {
      "node \($0) is down, so the count of \(name) may be wrong: a task there counts as last reported, "
        + "and a surplus one may run until the node is back"
    }
  }

  /// Waits until each replica is up, and the surplus ones have stopped.
  package func forReplicas(of service: Warren_V1_Service) async throws {
    if service.control.stopped { return Terminal.note(service.stoppedNote) }
    var wait = VerdictWait(for: [service], client, options)
    wait.subject = .replicas(service)
    // Show no progress for a scheduled job: it has no task between runs, so the bar would never fill.
    wait.showsProgress = !service.spec.hasSchedule
    wait.request.watch.lenient = true
    wait.request.watch.onlyReplicas = true
    let verdict = try await noticingDeletion(of: service) { try await wait.successfulVerdict() }
    guard verdict.progress.contains(where: { $0.done < $0.total }) else { return }
    try await client.service(service.id, options.callOptions).printWhyIdle()
  }

  /// Waits until the service's rollout has ended or awaits promotion, and returns the updated service.
  package func forRollout(of service: Warren_V1_Service) async throws -> Warren_V1_Service {
    var latest = service
    if !service.control.stopped {
      var wait = VerdictWait(rolling: [ApplyResult(service: service)], client, options)
      wait.subject = .rollout(service)
      try await noticingDeletion(of: service) { try await wait.wait { latest = $0.service } }
    }
    latest.printWhyIdle()
    return latest
  }

  /// Waits until the services that use these volumes run again.
  package func forUsers(ofVolumes names: [String]) async throws {
    let volumes = try await client.allVolumes(options.callOptions).volumes.filter { names.contains($0.name) }
    for name in Set(volumes.flatMap(\.services)).sorted() {
      try await forReplicas(of: try await client.service(name, options.callOptions))
    }
  }

  /// Runs `wait`, and throws `notFound` if the service was deleted meanwhile. The leader may report a deleted service
  /// either as failed or as unknown.
  private func noticingDeletion<Value>(
    of service: Warren_V1_Service, _ wait: () async throws -> Value
  ) async throws -> Value {
    do {
      return try await wait()
    } catch let error as WarrenError where [.failedPrecondition, .notFound].contains(error.code) {
      guard (try? await isDeleted(service)) == true else { throw error }
      throw WarrenError(.notFound, "\(service.spec.name) was deleted meanwhile; see 'warren events'")
    }
  }

  private func isDeleted(_ service: Warren_V1_Service) async throws -> Bool {
    try await unlessMissing { try await client.service(service.id, options.callOptions) }?.deleting ?? true
  }
}
