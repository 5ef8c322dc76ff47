package import ClusterModel
import CommandKit
package import GRPCCore
package import WarrenAPI
package import WarrenProto

/// Prints notes that are known only once tasks have started: which paths got anonymous volumes, and what a node lacks.
extension WarrenClient {
  package func reportStartedTasks(ofNew service: Warren_V1_Service, _ options: CallOptions) async throws {
    let tasks = try await allTasks(service: service.id, currentOnly: true, options)
    Terminal.notes(AnonymousVolumeReport(service.spec, tasks: tasks).notes)
    Terminal.warnings(tasks.containerWarnings)
  }

  /// - Parameter findings: the warnings already printed, so that an abandoned volume is not reported twice.
  package func reportStartedTasks(
    of services: [Warren_V1_Service], after findings: [Finding], _ options: CallOptions
  ) async throws {
    if services.isEmpty { return }
    let all = try await allTasks(of: services, currentOnly: true, options)
    let tasks = Dictionary(grouping: all.filter { !$0.hasRun }, by: \.serviceID)
    let reported = Set(findings.filter { $0.kind == .dataLeftBehind }.map(\.object.name))
    let anonymous = try await allVolumes(project: services.commonStack, options).volumes
      .filter { $0.hasOwner && $0.disposal == .unspecified }
    let volumes = Dictionary(grouping: anonymous.filter { !reported.contains($0.name) }, by: \.owner.serviceName)
    for service in services {
      let report = AnonymousVolumeReport(service.spec, tasks: tasks[service.id] ?? [])
      Terminal.notes(report.notes)
      Terminal.warnings(report.warnings(about: volumes[service.spec.name] ?? []))
      Terminal.warnings(tasks[service.id]?.containerWarnings ?? [])
    }
  }
}

extension [Warren_V1_Task] {
  fileprivate var containerWarnings: [String] {
    flatMap { task in
      task.status.warnings
        .filter { TaskStatus.containerWarnings.contains($0) || $0.hasPrefix(TaskStatus.keptImagePrefix) }
        .map { "\(task.displayName) on \(task.nodeID): \($0)" }
    }
  }
}
