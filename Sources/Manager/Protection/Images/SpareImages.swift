package import ClusterModel
package import ClusterStore
import DataRules
import ManagerCore
import Orchestration

/// Decides which spare copies of images stay. `ImageNeed` decides where they go. Pure.
package struct SpareImages: Sendable {
  /// The images that each connected node has listed.
  typealias Stock = [NodeID: [NodeImage]]

  let view: StoreView
  /// Sorted by service name.
  package let needs: [ImageNeed]

  package init(_ view: StoreView) {
    var groups: [ServiceID: [StandbyGroup]] = [:]
    if !view.standbyGroups.isEmpty {
      let graph = DataGraph(view)
      for group in view.standbyGroups where group.move == nil {
        if group.standbyNode.flatMap(view.node)?.isOutdated == true { continue }
        for service in StandbyPlacement(view.volumes(of: group), graph: graph, in: view).services {
          groups[service.id, default: []].append(group)
        }
      }
    }
    let services = view.services.filter { !$0.deleting && Drill.stack(labelled: $0.spec.labels) == nil }
    self.view = view
    needs = services.sorted(on: \.spec.name).compactMap { service in
      var need = ImageNeed(of: service, in: view)
      need?.groups = groups[service.id] ?? []
      return need
    }
  }

  /// The nodes that have the image. A loaded one counts only where other nodes may copy it from.
  func holders(of need: ImageNeed, in stock: Stock) -> Set<NodeID> {
    Set(stock.filter { need.record?.nodes.contains($0.key) != false && need.isAmong($0.value) }.keys)
  }

  /// Whether a prune has to leave the image on the node, because it would be sent there again.
  /// - Parameter holders: the other nodes that have it.
  package func keeps(_ image: NodeImage, on node: NodeID, beside holders: Set<NodeID>) -> Bool {
    guard view.node(node)?.isShortOfSpace == false else { return false }
    return needs.contains { need in
      need.isAmong([image])
        && (need.standbyNodes.contains(node) || need.spareNodes(beside: holders, in: view).contains(node))
    }
  }

  /// The spare copies that nothing needs, or whose node is short of space. The last copy of a loaded image is left to
  /// `ImageRetention`.
  func surplus(in stock: Stock) -> Stock {
    let spares = stock.mapValues { $0.filter { $0.isSpare && !$0.inUse } }.filter { !$0.value.isEmpty }
    if spares.isEmpty { return [:] }
    let uses = ImageUses(view)
    let byName = Dictionary(grouping: needs) { $0.name.prefix { $0 != "@" } }
    var surplus: Stock = [:]
    for (node, images) in spares {
      for image in images where !isLastCopy(image, on: node, in: stock) {
        let users = byName[image.reference.prefix { $0 != "@" }]?.filter { $0.isAmong([image]) } ?? []
        let pinnedName = ContainerSpec(image: image.reference).image(pinnedTo: image.digest)
        let isNeeded = !users.isEmpty || uses.user(of: pinnedName) != nil
        let isNeededHere = users.contains { $0.runners.contains(node) || $0.standbyNodes.contains(node) }
        if !isNeeded || !isNeededHere && view.node(node)?.isShortOfSpace == true {
          surplus[node, default: []].append(image)
        }
      }
    }
    return surplus
  }

  private func isLastCopy(_ image: NodeImage, on node: NodeID, in stock: Stock) -> Bool {
    guard view.isRecorded(image, on: node), let record = view.images[Identifier(image.reference)] else { return false }
    return !record.nodes.contains { $0 != node && stock[$0]?.contains(where: record.matches) == true }
  }
}
