import ClusterModel
import SimulationEngine

/// A group of nodes that has lost its uplink.
struct SiteOutage {
  let nodes: Set<NodeID>
  /// The replicas that served there when it began.
  let serving: [ClusterTask]
  let services: [ClusterService]
}

extension RolloutSimulation {
  func cutOffSite() {
    guard workers.allSatisfy(\.isConnected) else { return }
    var site = Array(workers.indices)
    while site.count > 2, random.chance(40) { site.remove(at: random.int(in: 0..<site.count)) }
    let nodes = Set(site.map { workers[$0].id })
    counts[.siteOutage] += 1
    note("\(nodes.sorted()) lose their uplink")
    let serving = nodes.sorted().flatMap(store.tasks(onNode:)).filter {
      $0.slot > 0 && $0.isMeantToRun && $0.status.isUp
    }
    outage = SiteOutage(nodes: nodes, serving: serving, services: Array(store.services))
    let length = VirtualTime.seconds(random.int(in: 8...30))
    for position in site {
      workers[position].isConnected = false
      workers[position].absence += 1
      let (id, absence) = (workers[position].id, workers[position].absence)
      schedule(.markDown(node: id, absence: absence), after: random.int(in: .seconds(3)...(.seconds(5))))
      schedule(.comeBack(node: id, absence: absence), after: length + random.int(in: 0...(.seconds(8))))
    }
  }

  /// Judges the tasks that a transaction has told to stop.
  func judgeSite(before: SimulatedStore) throws(Violation) {
    guard let outage else { return }
    for old in outage.serving {
      guard let service = store.service(old.serviceID), !service.isRolling,
        let earlier = outage.services.first(where: { $0.id == service.id }),
        earlier.rollout == service.rollout, earlier.spec == service.spec,
        before.tasks(ofService: service.id).contains(where: { $0.id == old.id && $0.isMeantToRun }),
        let container = workers.lazy.flatMap(\.containers).first(where: { $0.task.id == old.id }),
        container.status.isUp, container.status.attempt == old.status.attempt
      else { continue }
      let slot = store.tasks(ofService: service.id).filter { $0.slot == old.slot && $0.isMeantToRun }
      guard !slot.contains(where: { $0.id == old.id }) else { continue }
      if let successor = slot.first(where: { $0.nodeID.map(outage.nodes.contains) == true }), slot.count == 1 {
        throw Violation(.site, "\(old.displayName) (\(old.id)) gives way to \(successor.id)")
      }
    }
  }
}
