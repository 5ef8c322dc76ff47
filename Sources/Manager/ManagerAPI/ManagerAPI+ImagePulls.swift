import AccessControl
import ClusterModel
import ClusterStore
package import GRPCCore
import ManagerCore
import OCI
import Stacks
import WarrenAPI
package import WarrenProto

extension ManagerAPI {
  package func pullImage(
    request: Warren_V1_PullImageRequest, response: RPCWriter<Warren_V1_PullImageProgress>, context: ServerContext
  ) async throws {
    let image = request.reference
    try ServiceSpec.checkImage(image)
    let node = try await imageNode(request.nodeID)
    let login = try sealer.login(for: image, in: store.view)
    try await context.whileConnected {
      if !request.forServices.isEmpty {
        try await requireRegistryOrigin(of: image, for: request.forServices, asking: node.operations, login: login)
      }
      let known = store.view.imageRecords(named: image)
      for try await progress in try await node.operations.pullImage(image, login: login) {
        if let pulled = progress.image {
          try await noteMove(of: known, on: node.id, node.operations)
          if store.view.images[Identifier(pulled.reference)] != nil {
            try await store.update { try ImageRecords.forgetImages([pulled.reference], on: node.id, in: &$0) }
            await untagSpares(replacedBy: pulled)
          }
          try await noteForDownServices(image, is: pulled.digest)
          try await notePull(of: image, digest: pulled.digest, for: request.forServices, on: node.operations)
        }
        try await response.write(progress.wire(on: node.id))
      }
    }
  }

  /// Takes the tag from the spare copies of a loaded image that a pull has replaced. They would keep its record alive,
  /// and new tasks would get that image instead of the registry's.
  private func untagSpares(replacedBy pulled: NodeImage) async {
    let known = store.view.imageRecords(named: pulled.reference)
    for node in store.view.images[Identifier(pulled.reference)]?.nodes ?? [] {
      _ = try? await withDeadline(.seconds(30)) {
        let other = try operations(on: node, for: "")
        guard try await other.listImages().contains(where: { $0.reference == pulled.reference && $0.isSpare }) else {
          return
        }
        try await other.moveTag(to: ContainerSpec(image: pulled.reference).image(pinnedTo: pulled.digest))
        try await noteMove(of: known, on: node, other)
      }
    }
  }

  /// See `DownServices.noteMove`.
  func noteForDownServices(_ image: String, is digest: String?) async throws {
    if store.view.stacks.allSatisfy(\.downServices.isEmpty) { return }
    let stacks = AuthorizedCall.current?.deployer?.stacks
    try await store.update { try DownServices.noteMove(of: image, to: digest, inStacks: stacks, in: &$0) }
  }

  /// The named services that use this image.
  private func users(of image: String, among names: [String]) -> [ClusterService] {
    let reference = try? ImageReference(image)
    return names.compactMap(store.view.service(named:)).filter {
      (try? ImageReference($0.spec.task.container.image)) == reference
    }
  }

  /// Throws if the pull would replace a built or loaded image. The registry's image of that name may be a stranger's.
  private func requireRegistryOrigin(
    of image: String, for services: [String], asking node: any NodeOperations, login: RegistryLogin?
  ) async throws {
    let view = store.view
    let records = [view.imageRecord(of: image)] + users(of: image, among: services).map(view.imageRecord(of:))
    for record in records.compactMap(\.self).distinct(by: \.id) where record.origin != .registry {
      var query = TagQuery(reference: image)
      query.skipsTags = true
      query.askOrigin(of: record, digest: record.digests.min() ?? "")
      guard record.origin == .unknown, try await isOrigin(query, asking: node, login: login) else {
        throw WarrenError(
          .failedPrecondition,
          "\(image) was built or loaded here, and the registry's image of that name may be a stranger's; "
            + "it was not pulled; if it did come from that registry, run: warren image follow \(image)",
          reason: .imageNotFromRegistry)
      }
      try await store.update { try ImageRecords.confirmOrigin(of: record, in: &$0) }
    }
  }

  private func isOrigin(_ query: TagQuery, asking node: any NodeOperations, login: RegistryLogin?) async throws -> Bool
  {
    do {
      return try await node.lookUpTag(query, login: login).isOrigin
    } catch let error as WarrenError where error.isRefusalOfImage {
      // Docker Hub asks for a login when it has no such repository.
      return false
    }
  }

  private func notePull(of image: String, digest: String, for services: [String], on node: any NodeOperations)
    async throws
  {
    let users = users(of: image, among: services)
    if users.isEmpty { return }
    // An image loaded from an archive has a different digest than the same image in its registry. Ask the node which
    // running digests are really outdated, so that containers are not replaced needlessly.
    var query = TagQuery(reference: ContainerSpec(image: image).image(pinnedTo: digest))
    query.skipsTags = true
    query.includesLoaded = true
    query.runningDigests = users.filter { store.view.imageRecord(of: $0) != nil }.compactMap(\.imageDigest)
    let answer = query.runningDigests.isEmpty ? nil : try? await node.lookUpTag(query, login: nil)
    let same = answer.map { Set(query.runningDigests).subtracting($0.outdatedDigests) } ?? []
    try await store.update { transaction in
      for service in users {
        let pulled = service.imageDigest.flatMap { same.contains($0) ? $0 : nil } ?? digest
        try ControlRules.notePull(of: image, digest: pulled, for: service.spec.name, in: &transaction)
      }
    }
  }
}
