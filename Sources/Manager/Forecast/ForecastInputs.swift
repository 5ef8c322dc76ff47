package import ClusterModel
package import ClusterStore
import DataRules
import ManagerCore
package import Protection
import Stacks

/// All that a forecast is computed from.
package struct ForecastInputs: Sendable {
  /// What the nodes have reported about a group's standby.
  struct Standby: Sendable {
    var replica: Replica?
    var takesWrites = true
    var hasImages = true
    var notKept: [String] = []
  }

  /// Equal for two inputs if their forecasts agree on what stops. It is much cheaper to compute than a forecast.
  struct Stamp: Equatable {
    fileprivate var tables: [TableStamp]
    fileprivate var imageShortages: [ServiceID: ImageShortage]
    fileprivate var standbys: [StandbyGroupID: [Bool]]
  }

  /// The kinds that `stamp` covers.
  static let changes: StoreFilter = [.cluster, .node, .service, .task, .volume, .standbyGroup, .image, .backupRecord]

  private(set) var view: StoreView
  let now: Timestamp
  private(set) var standbys: [StandbyGroupID: Standby] = [:]
  var imageShortages: [ServiceID: ImageShortage] = [:]

  package init(_ view: StoreView, reports: [StandbyGroupID: ReplicaReport], now: Timestamp) {
    self.view = view
    self.now = now
    standbys = reports.mapValues {
      Standby(
        replica: $0.replica, takesWrites: !$0.isStandbyUnwritable, hasImages: $0.imageProblem.isEmpty,
        notKept: $0.notKept)
    }
  }

  /// The cluster as it will be once these services run their current revision, every standby has its first copy, and
  /// every image its spare copy.
  init(expectedAfterDeployOf services: [ServiceID], in view: StoreView, now: Timestamp) throws {
    var simulation = Simulation(view, now: now)
    for var service in services.compactMap(view.service) {
      for task in view.tasks(ofService: service.id) where task.revision != service.revision {
        try simulation.transaction.remove(task)
      }
      service.waitsToStart = false
      service.awaitedJobs = []
      service.unpreparedRevisions = []
      service.rollout = nil
      try simulation.transaction.put(service)
    }
    try simulation.settle(services, startsAll: true)
    try StandbyPlanner(now: now + StandbyPlacement.startupTime) { _ in [] }.align(&simulation.transaction)
    self.init(simulation.view, reports: [:], now: now)
    for var group in self.view.standbyGroups {
      group.readyGeneration = group.generation
      // The primary's node would refuse a standby server for a database that shares its group.
      group.commits = CommitState(generation: group.generation, counter: 1, isInSync: group.members.count == 1)
      self.view.set(group)
      var replica = Replica(epoch: group.epoch, generation: group.generation)
      replica.isFenced = true
      replica.commits = group.commits
      replica.confirmedAt = now
      replica.dataIDs = Set(group.members.values)
      standbys[group.id] = Standby(replica: replica)
    }
    for need in self.view.images.isEmpty ? [] : SpareImages(self.view).needs {
      guard var image = need.record.flatMap({ self.view.images[$0.id] }) else { continue }
      image.nodes.formUnion(need.standbyNodes)
      while let node = need.spareNodes(beside: image.nodes, in: self.view).first, image.nodes.insert(node).inserted {}
      self.view.set(image)
    }
  }

  var stamp: Stamp {
    let tables = [
      view.clusterTable.stamp, view.nodes.stamp, view.services.stamp, view.tasks.stamp, view.volumes.stamp,
      view.standbyGroups.stamp, view.images.stamp, view.backupRecords.stamp,
    ]
    let states = view.standbyGroups.map { group in
      let standby = standbys[group.id] ?? Standby()
      let copy = standby.replica.map {
        [$0.generation == group.generation, $0.isFenced, $0.age > group.policy.maxLoss, group.isInSync($0)]
      }
      return (group.id, [standby.takesWrites, standby.hasImages, standby.notKept.isEmpty] + (copy ?? []))
    }
    return Stamp(tables: tables, imageShortages: imageShortages, standbys: Dictionary(uniqueKeysWithValues: states))
  }
}
