package import ClusterModel
import ClusterStore
import DataRules
package import ManagerCore

/// Asks registries about the images of services, once for each image and architecture.
///
/// A node that runs the image asks, because it has the mirrors and the login, and the leader may have no route out.
package struct ImageChecker: Sendable {
  private static let mostAtOnce = 4
  private static let timeout = Duration.seconds(120)

  private let context: OperationContext

  package init(_ context: OperationContext) { self.context = context }

  /// - Returns: one result for each service, sorted by name.
  package func check(_ services: [ClusterService]) async -> [ImageChecks.Result] {
    let view = context.store.view
    var results: [ImageChecks.Result] = []
    var users: [String: [ClusterService]] = [:]
    for service in services {
      if let note = ImageChecks.note(on: service, in: view) {
        results.append(.init(service: service, outcome: .untracked(note)))
      } else {
        users[service.spec.task.container.image, default: []].append(service)
      }
    }
    await withTaskGroup(of: [ImageChecks.Result].self) { group in
      for (index, (image, services)) in users.enumerated() {
        if index >= Self.mostAtOnce { results += await group.next() ?? [] }
        group.addTask {
          let outcome = await outcome(of: image, usedBy: services, in: view)
          return services.map { .init(service: $0, outcome: outcome) }
        }
      }
      for await some in group { results += some }
    }
    return results.sorted(on: \.service.spec.name)
  }

  /// - Parameter view: the store that has these services.
  func outcome(of image: String, usedBy services: [ClusterService], in view: StoreView) async -> ImageChecks.Outcome {
    var query = TagQuery(reference: image)
    query.runningDigests = services.compactMap(\.imageDigest).distinct(by: \.self)
    let compared = Set(services.map { view.imageCheck(of: $0)?.tagDigest ?? "" })
    if compared.count == 1 { query.comparedDigest = compared.first ?? "" }
    var answers: [TagAnswer] = []
    do {
      for node in Self.nodes(asking: services, in: view) { answers.append(try await ask(node, query)) }
    } catch is DeadlineExceeded {
      return .failed("the registry did not answer within \(DurationText.format(Self.timeout))")
    } catch {
      return .failed(WarrenError.message(of: error))
    }
    guard var answer = answers.first else { return .failed("no node that may run it is up; see: warren node list") }
    answer.outdatedDigests = answers.flatMap(\.outdatedDigests)
    return answer.digest.isEmpty ? .untracked(ImageChecks.loadedNote) : .answered(answer)
  }

  /// One node of each architecture that runs the services. If none runs them, one node that may.
  private static func nodes(asking services: [ClusterService], in view: StoreView) -> [NodeID] {
    let ready = view.nodes.filter { view.isReady($0.id) }.sorted {
      ($1.description.featureLevel, $0.id) < ($0.description.featureLevel, $1.id)
    }
    let running = Set(services.flatMap(view.wantedTasks).compactMap(\.nodeID))
    let own = ready.filter { running.contains($0.id) }.distinct(by: \.description.architecture).map(\.id)
    let allowed = ready.map(\.id).filter { node in services.contains { $0.spec.allows(node, in: view) } }
    return own.isEmpty ? Array(allowed.prefix(1)) : own
  }

  private func ask(_ node: NodeID, _ query: TagQuery) async throws -> TagAnswer {
    let login = try context.sealer.login(for: query.reference, in: context.store.view)
    return try await withDeadline(Self.timeout, clock: context.clock) {
      while context.isReconnecting(node) { try await context.pause() }
      return try await context.operations(on: node, needing: .resilience).lookUpTag(query, login: login)
    }
  }
}
