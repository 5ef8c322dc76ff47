import ClusterModel
import FoundationEssentials
import GRPCCore
import NIOConcurrencyHelpers
import SwiftProtobuf

/// Leases protect the content of an unfinished pull or load from containerd's garbage collection.
struct Leases: Sendable {
  let client: ContainerdClient
  /// The label value that marks these leases as this node's, because several nodes may share one containerd.
  let owner: String
  /// The leases in use. Any other lease in containerd with the same `owner` is stale.
  private let active = NIOLockedValueBox<Set<String>>([])

  private static let purposeLabel = "warren.purpose"
  private static let ownerLabel = "warren.owner"
  private static let purpose = "image"

  /// Runs `body` under a new lease, and deletes the lease afterwards, even if the task is cancelled.
  /// - Parameter collect: whether unreferenced content is removed at once, rather than at a later collection.
  func with<R: Sendable>(collect: Bool, _ body: (String) async throws -> R) async throws -> R {
    let id = "warren-image-" + String(UInt64.random(in: .min ... .max), radix: 36)
    let expiry = Date(timeIntervalSinceNow: 24 * 3600).formatted(.iso8601)
    active.withLockedValue { _ = $0.insert(id) }
    defer { active.withLockedValue { _ = $0.remove(id) } }
    try await client.unary("create a lease", client.leases.create) {
      $0.id = id
      $0.labels = ["containerd.io/gc.expire": expiry, Self.purposeLabel: Self.purpose, Self.ownerLabel: owner]
    }
    do {
      let result = try await body(id)
      await delete(id, collect: collect)
      return result
    } catch {
      await delete(id, collect: true)
      throw error
    }
  }

  static func add(resource: String, type: String, to lease: String, client: ContainerdClient) async throws {
    try await client.unary("keep \(resource)", client.leases.addResource) {
      $0.id = lease
      $0.resource.id = resource
      $0.resource.type = type
    }
  }

  /// Removes the leases left by a killed process, and those whose earlier removal failed.
  func removeLeftovers() async throws {
    let leases = try await client.unary("list leases", client.leases.list).leases
    // containerd drops a label whose value is empty, so treat a missing owner label as the empty owner.
    let ours = leases.filter {
      $0.labels[Self.purposeLabel] == Self.purpose && $0.labels[Self.ownerLabel, default: ""] == owner
    }
    // Read `active` after listing. A lease is added to `active` before it is created, so new leases are never deleted.
    for id in Set(ours.map(\.id)).subtracting(active.withLockedValue { $0 }) { await delete(id, collect: true) }
  }

  /// Deletes a lease even if the caller's task is cancelled. Errors are ignored, because the lease expires anyway.
  private func delete(_ id: String, collect: Bool) async {
    await client.cleanUp("delete the lease \(id)", client.leases.delete) {
      $0.id = id
      $0.sync = collect
    }
  }
}
