package import ClusterModel
import ClusterStore
import DataRules
package import ManagerCore

/// Asks registries whether services' images have updates, with one query per image and architecture.
///
/// A node that runs the image sends the query, because that node has the registry mirrors and the login, and the leader
/// may have no internet access.
package struct ImageChecker: Sendable {
  private static let mostAtOnce = 4
  private static let timeout = Duration.seconds(120)

  private let context: OperationContext

  package init(_ context: OperationContext) { self.context = context }

  /// - Parameter listsTags: whether to look for newer tags of a service's image too. An update needs only the digest.
  /// - Returns: one result for each service, sorted by name.
  package func check(
    _ services: [ClusterService], listsTags: (ClusterService) -> Bool = { _ in false }
  ) async -> [ImageChecks.Result] {
    let view = context.store.view
    var results: [ImageChecks.Result] = []
    var users: [[String]: [ClusterService]] = [:]
    for service in services {
      if let note = ImageChecks.note(on: service, in: view) {
        results.append(.init(service: service, outcome: .untracked(note)))
      } else {
        let unconfirmed = ImageChecks.unconfirmedRecord(of: service, in: view) == nil ? nil : service.imageDigest
        users[[service.spec.task.container.image, unconfirmed ?? ""], default: []].append(service)
      }
    }
    await withTaskGroup(of: [ImageChecks.Result].self) { group in
      for (index, (key, services)) in users.enumerated() {
        if index >= Self.mostAtOnce { results += await group.next() ?? [] }
        let withTags = services.contains(where: listsTags)
        group.addTask {
          let outcome = await outcome(of: key[0], usedBy: services, in: view, listsTags: withTags)
          return services.map { service in
            var result = ImageChecks.Result(service: service, outcome: outcome, hasListedTags: withTags)
            if case .answered = outcome { result.confirmed = ImageChecks.unconfirmedRecord(of: service, in: view) }
            return result
          }
        }
      }
      for await some in group { results += some }
    }
    return results.sorted(on: \.service.spec.name)
  }

  func outcome(
    of image: String, usedBy services: [ClusterService], in view: StoreView, listsTags: Bool = false
  ) async -> ImageChecks.Outcome {
    var query = TagQuery(reference: image)
    query.runningDigests = services.compactMap(\.imageDigest).distinct(by: \.self)
    query.skipsTags = !listsTags
    query.includesLoaded = view.imageRecord(of: image)?.origin == .registry
    let checks = services.map(view.imageCheck(of:))
    let compared = Set(checks.map { $0?.tagDigest ?? "" })
    if compared.count == 1 { query.comparedDigest = compared.first ?? "" }
    if let check = checks.first ?? nil { query.comparedTags = [check.newerTag, check.newerMajorTag] }
    let nodes = Self.nodes(asking: services, in: view)
    guard let service = services.first, let record = ImageChecks.unconfirmedRecord(of: service, in: view) else {
      return await outcome(of: query, on: nodes)
    }
    query.askOrigin(of: record, digest: service.imageDigest ?? "")
    // A registry rejects the name of a local-only image, so treat an error as "unconfirmed", not as a failed check.
    guard case .answered(let answer) = await outcome(of: query, on: nodes), answer.isOrigin else { return .unconfirmed }
    return .answered(answer)
  }

  private func outcome(of query: TagQuery, on nodes: [NodeID]) async -> ImageChecks.Outcome {
    var query = query
    var answers: [TagAnswer] = []
    for node in nodes {
      let timeout = Self.timeout + (query.skipsTags ? .zero : TagQuery.listTimeout)
      do { answers.append(try await ask(node, query, within: timeout)) } catch is DeadlineExceeded {
        return .failed("the registry did not answer within \(DurationText.format(timeout))")
      } catch {
        return .failed(WarrenError.message(of: error))
      }
      // List the tags only once, since they are the same for all architectures.
      query.skipsTags = true
    }
    guard var answer = answers.first else { return .failed("no node that may run it is up; see: warren node list") }
    answer.outdatedDigests = answers.flatMap(\.outdatedDigests)
    return answer.digest.isEmpty ? .untracked(ImageChecks.loadedNote) : .answered(answer)
  }

  /// Chooses the nodes that query the registry. Among the nodes that run the services, takes one per architecture. If
  /// there is none, takes one node that is allowed to run them.
  private static func nodes(asking services: [ClusterService], in view: StoreView) -> [NodeID] {
    let up = view.nodes.filter { view.isReady($0.id) }.sorted(on: \.id)
    let ready = up.filter { !$0.isOutdated } + up.filter(\.isOutdated)
    let running = Set(services.flatMap(view.wantedTasks).compactMap(\.nodeID))
    let own = ready.filter { running.contains($0.id) }.distinct(by: \.description.architecture).map(\.id)
    let allowed = ready.map(\.id).filter { node in services.contains { $0.spec.allows(node, in: view) } }
    return own.isEmpty ? Array(allowed.prefix(1)) : own
  }

  private func ask(_ node: NodeID, _ query: TagQuery, within timeout: Duration) async throws -> TagAnswer {
    let login = try context.sealer.login(for: query.reference, in: context.store.view)
    return try await withDeadline(timeout, clock: context.clock) {
      while context.isReconnecting(node) { try await context.pause() }
      return try await context.operations(on: node).lookUpTag(query, login: login)
    }
  }
}
