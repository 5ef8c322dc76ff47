import ClientKit
import ClusterModel
import Deploying
import Manifests
import WarrenAPI
import WarrenProto

extension FollowSite {
  /// Takes back the names of builds that were not deployed after all, as far as their nodes answer.
  func removeImages(_ names: Set<String>) async {
    if names.isEmpty { return }
    let inventory = await ImageInventory(of: nodes, client)
    _ = try? await client.removeImages(names.flatMap(inventory.copies), settings.callOptions)
  }

  /// Pulls before anything is changed, so that a tag that does not exist yet leaves the whole stack as it is.
  func pullNewImages(of set: DocumentSet, stack: String) async throws {
    let deployed = try await client.allServices(stack: stack, settings.callOptions)
    let known = deployed.map(\.spec.task.container.image) + set.services.filter { $0.build != nil }.map(\.image)
    let new = set.services.filter { !known.contains($0.image) && $0.spec.task.container.options.pullPolicy != .never }
    if new.isEmpty { return }
    let inventory = await ImageInventory(of: nodes, client)
    let tasks = try await client.allTasks(of: deployed, currentOnly: true, settings.callOptions)
    for service in new.distinct(by: \.image) where inventory.copies(of: service.image).isEmpty {
      let homes = tasks.filter { $0.serviceName == service.spec.name }.map { NodeID($0.nodeID) }
      let home = nodes.readyWorkers.map(\.id).first(where: homes.contains) ?? node
      try await client.pull(service.image, on: [home], for: [], isQuiet: false, settings)
    }
  }
}
