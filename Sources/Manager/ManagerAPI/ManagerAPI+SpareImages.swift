package import ClusterModel
import ClusterStore
import ManagerCore
package import Protection

extension ManagerAPI: ImageProvider {
  /// No record has the size of a pulled image, so only this limits what a peer sends.
  private static let largestPulledCopy: Int64 = 64 << 30

  package func provide(_ image: ImageNeed, on node: NodeID) async throws {
    let view = store.view
    let target = try operations(on: node, for: "the image's destination")
    if image.isAmong(try await target.listImages()), image.record?.nodes.contains(node) != false { return }
    // A node under disk pressure would remove the image again.
    if view.node(node)?.diskPressure.isEmpty == false {
      throw WarrenError(.resourceExhausted, "the disk of node \(node) is nearly full; free some space")
    }
    var copy = imageCopy(of: image.record?.id.rawValue ?? image.name, to: node, in: view)
    // Without a record, nothing would tell whether a copy is the last one, and may not be removed.
    copy.isSpare = image.record != nil
    if !image.isPulled, try await copy.run(to: target, onStart: { _ in }) {
      if let record = copy.record {
        try await store.update { try ImageRecords.noteCopy(of: record, to: node, in: &$0) }
      }
      return try await noteMove(of: view.imageRecords(named: image.name), on: node, target)
    }
    if image.isPulled || image.name.contains("@") { return try await pull(image, on: node, target) }
    // Until a task has resolved the tag to a digest, the image to pull is unknown.
    if !image.isLoaded, image.mayPull { return }
    throw WarrenError(.notFound, "no connected node can share it; run: warren image load FILE --node \(node)")
  }

  private func pull(_ image: ImageNeed, on node: NodeID, _ target: any NodeOperations) async throws {
    let view = store.view
    let login = try sealer.login(for: image.name, in: view)
    if try await target.pullSpare(image.pinnedName, login: login) { return }
    let copy = pulledCopy(of: image.pinnedName, digest: image.digest, to: node, in: view)
    if image.isPulled, image.mayPull, try await copy.run(to: target, onStart: { _ in }) { return }
    throw WarrenError(
      .unavailable, "node \(node) cannot reach the registry, and no connected node can share the image",
      reason: .registryAway)
  }

  /// Any worker may be the source, since the destination checks each blob against the digest. A worker has only the
  /// layers of its own platform.
  func pulledCopy(of pinnedName: String, digest: String, to id: NodeID, in view: StoreView) -> ImageCopy {
    var sources: [NodeID: any NodeOperations] = [:]
    for node in view.nodes where node.id != id && !node.isOutdated {
      guard node.description.architecture == view.node(id)?.description.architecture else { continue }
      sources[node.id] = try? operations(on: node.id, for: "")
    }
    let expected = ImageRecord(reference: pinnedName, digests: [digest], archiveBytes: Self.largestPulledCopy)
    return ImageCopy(name: pinnedName, record: expected, sources: sources, isPulled: true)
  }

  package func removeSpares(_ images: [NodeImage], from node: NodeID) async throws {
    // Take turns with prunes, so that two nodes do not each give up an image because the other has it.
    let turn = await prunes.enter()
    defer { turn.leave() }
    let recorded = Set(images.filter { store.view.isRecorded($0, on: node) }.map(\.reference))
    let elsewhere = recorded.isEmpty ? [:] : await recordedImages(onNodesOtherThan: node)
    let names = images.map(\.reference).filter { !recorded.contains($0) || elsewhere[$0] != nil }
    // An empty list would mean all images.
    if names.isEmpty { return }
    let removed = Set(try await operations(on: node, for: "").pruneImages(only: names).references)
    try await store.update { try ImageRecords.forgetImages(removed, on: node, in: &$0) }
  }
}
