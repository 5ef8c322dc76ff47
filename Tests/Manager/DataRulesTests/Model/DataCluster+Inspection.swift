import ClusterModel
import Testing

@testable import ClusterStore
@testable import DataRules
@testable import ManagerTestKit

/// Helpers for tests of single cases. The judge watches those tests too, and throws when a rule is broken.
extension DataCluster {
  /// Deploys, and waits until nothing happens any more.
  @discardableResult
  func up(_ file: DataFile, from client: DataClient = .laptop, prunes: Bool = false) throws -> [Finding] {
    let findings = try deploy(file, from: client, prunes: prunes)
    try settle()
    return findings
  }

  func down(_ stack: String = "shop", withVolumes: Bool = false) throws {
    try delete(stack: stack, withVolumes: withVolumes)
    try settle()
  }

  /// Restores the last backup.
  func restore() throws {
    try restore(try #require(backups.last))
    try settle()
  }

  func volume(_ name: String) throws -> ClusterVolume { try view.findVolume(name) }

  /// The node of each running container of the service, by slot.
  func nodes(of service: String) -> [NodeID] { containers(of: service).compactMap(\.task.nodeID) }

  /// The markers in the directories that the service's running containers write to, sorted by slot and target.
  func data(of service: String) -> [Marker] {
    containers(of: service).flatMap { $0.markers.sorted { $0.key < $1.key }.map(\.value) }
  }

  /// The first task of the service that is meant to run.
  func task(of service: String) throws -> ClusterTask {
    let tasks = view.tasks(ofService: try find(service).id).filter { $0.desiredState == .running }
    return try #require(tasks.min { $0.slot < $1.slot })
  }

  /// The message with which the command is refused; empty if it succeeds.
  func refusal(_ command: () throws -> Void) throws -> String {
    do { try command() } catch let error as WarrenError { return error.description }
    return ""
  }

  private func containers(of service: String) -> [ModelMachine.Container] {
    let running = machines.flatMap(\.containers).filter { $0.isRunning && $0.task.serviceName == service }
    return running.sorted { $0.task.displayName < $1.task.displayName }
  }
}
