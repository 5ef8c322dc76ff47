import ClusterModel
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import DataRules
@testable import ManagerCore
@testable import ManagerTestKit
@testable import Migrations
@testable import Stacks

/// Makes data in the shape of 0.2.0, and migrates it.
extension DataCluster {
  /// Stores new services as 0.2.0 did: without a stack, without a plan of their data, and with resolved relative paths.
  func createInOldShape(_ file: DataFile, from client: DataClient) throws -> [Finding] {
    var request = file.request(prunes: false)
    let specs = file.services.map {
      resolved(file.spec(of: $0, from: client), on: client.machine.map(machine), &request)
    }
    let resources = file.stack == nil ? DeclaredResources() : try DeclaredResources(request)
    return try change(specs.map(\.name)) {
      try update { transaction in
        _ = try resources.apply(to: &transaction, Deploy.Context(sealer: sealer, now: now))
        let ids = try specs.map { try ServiceCreation.createService(id: newID(), spec: $0, in: &transaction).id }
        try HomeCheck(transaction.view).requireHomes(since: transaction.base, declared: ids)
      }
      if let stack = file.stack { judge.noteDeploy(of: file, stack: stack) }
      return []
    }
  }

  /// A relative path becomes a constrained absolute path on a node, and a volume if it is on a laptop.
  private func resolved(
    _ spec: ServiceSpec, on machine: ModelMachine?, _ request: inout Warren_V1_ApplyServicesRequest
  ) -> ServiceSpec {
    var spec = spec
    for (index, mount) in spec.task.container.mounts.enumerated() {
      guard let origin = origin(of: mount, in: spec) else { continue }
      if let machine {
        let constraint = "node.id==\(machine.id)"
        if !spec.task.placement.constraints.contains(constraint) { spec.task.placement.constraints.append(constraint) }
        continue
      }
      var volume = ClusterVolume(id: "", name: origin.name)
      volume.labels = spec.labels
      request.volumes.append(volume.wire)
      var copy = Mount(kind: .volume, source: volume.name, target: mount.target, readOnly: mount.readOnly)
      copy.noCopy = true
      spec.task.container.mounts[index] = copy
    }
    return spec
  }

  /// Replaces the records that the scheduler has made for paths with the pins of 0.2.0.
  func replacePathsWithPins() throws {
    try update { transaction in
      for record in transaction.view.volumes where record.isPath { try transaction.remove(record) }
      for var task in transaction.view.tasks where !task.paths.isEmpty {
        task.paths = []
        try transaction.put(task)
        guard task.slot > 0, task.spec.pinsSlots, var service = transaction.view.service(task.serviceID) else {
          continue
        }
        service.pins[task.slot] = task.nodeID
        try transaction.put(service)
      }
    }
  }

  /// Strips the rest of what 0.2.0 did not store, from the store and from the disks.
  func finishOldData() throws {
    try update { transaction in
      for var volume in transaction.view.volumes {
        volume.usedAt = nil
        volume.lastUsers = []
        try transaction.put(volume)
      }
      for var task in transaction.view.tasks {
        for index in task.volumes.indices {
          task.volumes[index].boundAt = nil
          task.volumes[index].note = nil
        }
        try transaction.put(task)
      }
      try transaction.forgetMigrations()
    }
    for machine in machines {
      machine.disk.copies = machine.disk.copies.map { VolumeCopy(dataID: $0.dataID, name: $0.name) }
      machine.disk.notes = []
    }
    isOld = false
  }

  /// Hands the data of 0.2.0 to the first leader of this release.
  func upgrade() throws {
    try finishOldData()
    try migrate()
    judge.isLenient = false
  }

  /// Runs the pending migrations, as a new leader does before its loops. Unlike the leader, it skips no step.
  func migrate() throws {
    while let migration = Migrations.next(in: view) {
      for step in migration.steps(in: view, sealer: sealer) { try update(step.apply) }
    }
  }
}

extension StoreTransaction {
  /// Makes the store one from before the migrations.
  mutating func forgetMigrations() throws {
    guard var cluster = view.cluster else { return }
    cluster.lastMigration = 0
    try put(cluster)
  }
}
