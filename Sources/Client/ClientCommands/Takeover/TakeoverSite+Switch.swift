import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

/// Stops one side before the other starts. Each step can be repeated.
extension TakeoverSite {
  /// The policies come first, so that no reboot starts a container once one has been stopped.
  func stopDocker(_ record: TakeoverRecord) async throws {
    let present = try await presentContainers(of: record)
    if present.isEmpty { return }
    try await docker.run(
      ["update", "--restart=no"] + present.joined().map(\.id), to: "change Docker's restart policies")
    // An application may write to its database as it stops.
    for group in present.reversed() { try await docker.run(["stop"] + group.map(\.id), to: "stop Docker's containers") }
  }

  /// The names of the project's containers that have run since the takeover stopped them, or are new.
  func restartedContainers(since record: TakeoverRecord) async throws -> [String] {
    try await docker.containers().filter { container in
      guard let known = record.containers.first(where: { $0.id == container.id }) else {
        return container.project == project && container.isActive
      }
      return container.isActive || known.startedAt != container.startedAt
    }.map(\.name)
  }

  /// Returns both sides to how they were. Docker's containers start only when Warren's are known to be gone.
  /// - Returns: what it has done, for people.
  func undo(_ record: TakeoverRecord) async throws -> String {
    var record = record
    record.stage = .undoing
    // A full disk must not keep Docker's containers stopped.
    try? file.write(record)
    if record.hasDeployed { try await deleteStack() }
    let present = try await presentContainers(of: record)
    for (policy, group) in Dictionary(grouping: present.joined(), by: \.restartPolicy) {
      try await docker.run(
        ["update", "--restart=\(policy)"] + group.map(\.id), to: "restore Docker's restart policies")
    }
    for group in present.map({ $0.filter(\.wasRunning) }) where !group.isEmpty {
      try await docker.run(["start"] + group.map(\.id), to: "start Docker's containers")
    }
    var result = record.containers.isEmpty ? "Docker is as it was" : "Docker's containers run as before"
    do {
      let trashed = try await deleteCopies(of: record)
      if trashed { result += "; what Warren's wrote to volumes is in 'warren volume list --deleted'" }
    } catch {
      return "\(result); Warren's copies stay until the next try: \(WarrenError.message(of: error))"
    }
    try file.remove()
    return result
  }

  private func presentContainers(of record: TakeoverRecord) async throws -> [[TakeoverRecord.Container]] {
    if record.containers.isEmpty { return [] }
    let ids = Set(try await docker.containers().map(\.id))
    return record.containersByRank.map { $0.filter { ids.contains($0.id) } }.filter { !$0.isEmpty }
  }

  private func deleteStack() async throws {
    let operations: [Warren_V1_Operation]
    do {
      operations = try await client.deleteStacks([project], withVolumes: false, options.callOptions)
    } catch  where ErrorKind(error) == .notFound { return }
    // The limit of the deploy may be too short for a container to stop.
    for started in operations {
      try await OperationWait(client: client, timeout: .seconds(600)).wait(for: started).requireSuccess()
    }
  }

  /// - Returns: whether one went to the trash.
  private func deleteCopies(of record: TakeoverRecord) async throws -> Bool {
    let volumes = copies(of: record, among: try await client.volumesIfAny(options.callOptions))
    for volume in volumes { _ = try await client.deleteVolume(volume, now: !record.hasDeployed, options.callOptions) }
    for network in try await client.allNetworks(options.callOptions)
    where record.networks.contains(network.name) && network.services.isEmpty {
      _ = try await client.deleteNetwork(network, options.callOptions)
    }
    return record.hasDeployed && volumes.contains { $0.options.isEmpty }
  }
}
