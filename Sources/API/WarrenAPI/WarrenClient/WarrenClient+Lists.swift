package import ClusterModel
package import GRPCCore
import SwiftProtobuf
package import WarrenProto

extension WarrenClient {
  /// Collects the items of a list by calling `fetch` for each page.
  func allItems<Answer, Item>(
    of items: (Answer) -> [Item], next token: (Answer) -> String, _ fetch: (Warren_V1_Page) async throws -> Answer
  ) async throws -> [Item] {
    var page = Warren_V1_Page()
    var all: [Item] = []
    repeat {
      let answer = try await fetch(page)
      all += items(answer)
      page.token = token(answer)
    } while !page.token.isEmpty
    return all
  }

  /// All services, or those of one stack, sorted by name.
  package func allServices(stack: String? = nil, _ options: CallOptions) async throws -> [Warren_V1_Service] {
    // The manager would take an empty name for all stacks.
    if stack == "" { return [] }
    var request = Warren_V1_ListServicesRequest()
    request.stack = stack ?? ""
    return try await allItems(of: \.services, next: \.nextPageToken) { page in
      request.page = page
      return try await call { try await $0.listServices(request, options: options) }
    }.sorted { $0.spec.name < $1.spec.name }
  }

  /// All tasks of a service (id or name; empty for every service), sorted by service and slot, newest first.
  package func allTasks(service: String, node: String = "", currentOnly: Bool, _ options: CallOptions) async throws
    -> [Warren_V1_Task]
  {
    var request = Warren_V1_ListTasksRequest()
    request.service = service
    request.nodeID = node
    request.currentOnly = currentOnly
    return try await allTasks(request, options)
  }

  /// All tasks of these services, in the same order. Other tasks are not fetched if the services share a stack.
  package func allTasks(
    of services: [Warren_V1_Service], currentOnly: Bool, _ options: CallOptions
  ) async throws -> [Warren_V1_Task] {
    if services.isEmpty { return [] }
    var request = Warren_V1_ListTasksRequest()
    if services.count == 1 { request.service = services[0].id } else { request.stack = services.commonStack ?? "" }
    request.currentOnly = currentOnly
    let ids = Set(services.map(\.id))
    return try await allTasks(request, options).filter { ids.contains($0.serviceID) }
  }

  private func allTasks(_ request: Warren_V1_ListTasksRequest, _ options: CallOptions) async throws
    -> [Warren_V1_Task]
  {
    var request = request
    return try await allItems(of: \.tasks, next: \.nextPageToken) { page in
      request.page = page
      return try await call { try await $0.listTasks(request, options: options) }
    }.sorted {
      ($0.serviceName, $0.slot, $1.meta.createdAt.seconds, $1.meta.version, $0.id) < (
        $1.serviceName, $1.slot, $0.meta.createdAt.seconds, $0.meta.version, $1.id
      )
    }
  }

  package func allNodes(_ options: CallOptions) async throws -> [Warren_V1_Node] {
    try await allItems(of: \.nodes, next: \.nextPageToken) { page in
      try await call { try await $0.listNodes(.with { $0.page = page }, options: options) }
    }.sorted { $0.id < $1.id }
  }

  package func clusterNodes(_ options: CallOptions) async throws -> [ClusterNode] {
    try await allNodes(options).map(ClusterNode.init(wire:))
  }

  package func node(_ id: String, _ options: CallOptions = .defaults) async throws -> Warren_V1_Node {
    try await call { try await $0.getNode(.with { $0.id = id }, options: options) }.node
  }
}
