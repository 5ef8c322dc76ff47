import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

/// Watches the containers of services until none will run again.
struct ProjectWatch: Sendable {
  let project: Project
  /// The names of the services, which may be deployed only later; nil for all services of the project.
  let names: Set<String>?
  let client: WarrenClient

  /// Polls the containers, and tolerates a restart of the daemon.
  /// - Parameter goesOn: receives the current containers, and ends the watch early by returning false.
  func run(_ goesOn: ([ProjectContainer]) async throws -> Bool) async throws {
    var answeredAt = ContinuousClock.now
    while true {
      do {
        let services = try await project.deployed(withOrphans: true, client)
          .filter { names?.contains($0.spec.name) ?? true }
        let containers = try await project.containers(of: services, client)
        guard try await goesOn(containers) else { return }
        if services.allSatisfy({ Self.hasEnded($0, among: containers.map(\.task)) }) { return }
        answeredAt = .now
      } catch  where [.unavailable, .notFound].contains(ErrorKind(error)) && .now < answeredAt + .seconds(60) {}
      try await Task.sleep(for: .milliseconds(500))
    }
  }

  static func hasEnded(_ service: Warren_V1_Service, among all: [ClusterTask]) -> Bool {
    let tasks = all.filter { $0.serviceID.rawValue == service.id }
    if service.control.stopped { return tasks.allSatisfy { $0.status.isStopped || $0.status.state.isTerminal } }
    if service.spec.hasSchedule { return false }
    let wanted = service.spec.isGlobal ? 1 : Int(service.spec.replicated.replicas)
    return tasks.count { $0.revision == service.revision } >= wanted && tasks.allSatisfy(\.status.state.isTerminal)
  }
}
