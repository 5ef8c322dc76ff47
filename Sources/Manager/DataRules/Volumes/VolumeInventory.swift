package import ClusterModel
package import ClusterStore
package import ManagerCore

/// The volume directories that nodes report. The store does not record the trash, so a restore does not affect it.
package struct VolumeInventory: Sendable {
  package typealias Entry = (node: NodeID, copy: VolumeCopy)

  /// The directories that the reachable nodes reported.
  package private(set) var copies: [NodeID: [VolumeCopy]] = [:]
  /// A message for each node that did not answer.
  package private(set) var notes: [String] = []

  package init() {}

  /// - Parameter data: lists only the directory with this id.
  package static func volumes(
    on nodes: some Sequence<ClusterNode>, data: String? = nil, withSizes: Bool = false, _ copier: VolumeCopier
  ) async -> Self {
    await ask(nodes, isSlow: withSizes, copier) { try await $0.listVolumes(data, withSizes: withSizes) }
  }

  package static func trash(in view: StoreView, withSizes: Bool = false, _ copier: VolumeCopier) async -> Self {
    await ask(view.nodes, isSlow: withSizes, copier) { try await $0.listTrash(withSizes: withSizes) }
  }

  /// Finds a directory that no record refers to. It takes an id, because several directories may have the same name.
  package static func findUnknown(
    _ id: String, withSizes: Bool = false, _ copier: VolumeCopier, in currentView: () async throws -> StoreView
  ) async throws -> Entry {
    let inventory = await volumes(on: try currentView().nodes, data: id.asDataID, withSizes: withSizes, copier)
    let found = inventory.unknown(in: try await currentView())
    if found.count == 1, let entry = found.first { return entry }
    throw WarrenError(
      missing: .volume(id), "volume \(id.quoted) does not exist; an unknown volume is named by its id",
      see: "warren volume list")
  }

  package var entries: [Entry] { copies.flatMap { node, copies in copies.map { (node, $0) } } }

  package func unknown(in view: StoreView) -> [Entry] {
    let known = Set(view.volumes.map { "\($0.nodeID?.rawValue ?? "")/\($0.dataID)" })
    return entries.filter { !known.contains("\($0)/\($1.dataID)") && !view.knows(data: $1.dataID, on: $0) }
  }

  /// The directory with this id, or else those with this name, most recently deleted first.
  func find(_ text: String) -> [Entry] {
    let byID = entries.filter { $0.copy.dataID == text.asDataID }
    let found = byID.isEmpty ? entries.filter { $0.copy.name.lowercased() == text.lowercased() } : byID
    return found.sorted { $0.copy.deletedAt ?? .epoch > $1.copy.deletedAt ?? .epoch }
  }

  private static func ask(
    _ nodes: some Sequence<ClusterNode>, isSlow: Bool, _ copier: VolumeCopier,
    list: @escaping @Sendable (any VolumeOperations) async throws -> [VolumeCopy]
  ) async -> Self {
    await withTaskGroup(of: (NodeID, [VolumeCopy]?).self) { group in
      for node in nodes where node.isWorker {
        group.addTask {
          let copies = try? await withDeadline(.seconds(isSlow ? 15 : 5)) {
            try await list(copier.operations(on: node.id, for: ""))
          }
          return (node.id, copies)
        }
      }
      var inventory = Self()
      for await (node, copies) in group {
        inventory.copies[node] = copies
        if copies == nil { inventory.notes.append("node \(node) did not answer") }
      }
      inventory.notes.sort()
      return inventory
    }
  }
}

extension String {
  fileprivate var asDataID: String {
    hasSuffix(VolumeCopy.idSuffix) ? String(dropLast(VolumeCopy.idSuffix.count)) : self
  }
}
