import ClusterModel
import FoundationEssentials
import GRPCCore
import NIOConcurrencyHelpers
import OCI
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
  /// The label with the digest of the image that a download's lease is for.
  private static let imageLabel = "warren.image"

  private enum Purpose: String {
    /// The lease ends with its work.
    case image
    /// The lease outlives a failed pull and a restart of the daemon, until containerd lets it expire.
    case download
  }

  /// Runs `body` under a new lease, and deletes the lease afterwards, even if the task is cancelled.
  /// - Parameter collect: whether unreferenced content is removed at once, rather than at a later collection.
  func with<R: Sendable>(collect: Bool, _ body: (String) async throws -> R) async throws -> R {
    try await holding(.image) { id in
      do {
        let result = try await body(id)
        await delete(id, collect: collect)
        return result
      } catch {
        await delete(id, collect: true)
        throw error
      }
    }
  }

  /// Runs the download of an image under a new lease on `blobs`. If `body` fails, the lease stays, so that the next
  /// pull finds what has arrived. It replaces the leases of the image's earlier pulls.
  func withDownload<R: Sendable>(
    of image: Digest, blobs: [Digest], _ body: (String) async throws -> R
  ) async throws -> R {
    try await holding(.download, labels: [Self.imageLabel: "\(image)"]) { id in
      let earlier = try await idle(.download).filter { $0.labels[Self.imageLabel] == "\(image)" }
      for blob in blobs { try await Self.add(resource: "\(blob)", type: "content", to: id, client: client) }
      let result: Result<R, any Error>
      do { result = .success(try await body(id)) } catch { result = .failure(error) }
      // Only now, because the earlier leases also hold unpacked layers, which `body` adds to the new one.
      for lease in earlier { await delete(lease.id, collect: false) }
      if case .success = result { await delete(id, collect: false) }
      return try result.get()
    }
  }

  /// Creates a lease, which counts as in use while `body` runs.
  private func holding<R: Sendable>(
    _ purpose: Purpose, labels: [String: String] = [:], _ body: (String) async throws -> R
  ) async throws -> R {
    let id = "warren-image-" + String(UInt64.random(in: .min ... .max), radix: 36)
    let expiry = Date(timeIntervalSinceNow: 24 * 3600).formatted(.iso8601)
    active.withLockedValue { _ = $0.insert(id) }
    defer { active.withLockedValue { _ = $0.remove(id) } }
    try await client.unary("create a lease", client.leases.create) {
      $0.id = id
      $0.labels = ["containerd.io/gc.expire": expiry, Self.purposeLabel: purpose.rawValue, Self.ownerLabel: owner]
        .merging(labels) { $1 }
    }
    return try await body(id)
  }

  static func add(resource: String, type: String, to lease: String, client: ContainerdClient) async throws {
    try await client.unary("keep \(resource)", client.leases.addResource) {
      $0.id = lease
      $0.resource.id = resource
      $0.resource.type = type
    }
  }

  /// Removes the leases left by a killed process, and those whose earlier removal failed.
  /// - Parameter names: an image that has a name is complete, so its download has nothing to resume.
  func removeLeftovers(_ names: ImageNames) async throws {
    for lease in try await idle(.image) { await delete(lease.id, collect: true) }
    for lease in try await idle(.download)
    where try await names.all().contains(where: { "\($0.target.digest)" == lease.labels[Self.imageLabel] }) {
      await delete(lease.id, collect: false)
    }
  }

  /// Removes the leases of failed pulls, with the content that only they hold.
  /// - Parameter image: the image whose pulls are meant; nil for all.
  func removeDownloads(of image: Digest? = nil) async throws {
    for lease in try await idle(.download) where image == nil || lease.labels[Self.imageLabel] == image?.description {
      await delete(lease.id, collect: true)
    }
  }

  /// This node's leases that are not in use.
  private func idle(_ purpose: Purpose) async throws -> [Containerd_Services_Leases_V1_Lease] {
    let leases = try await client.unary("list leases", client.leases.list).leases
    // Read `active` after listing. A lease is added to `active` before it is created, so a new lease is never idle.
    let active = active.withLockedValue { $0 }
    // containerd drops a label whose value is empty, so treat a missing owner label as the empty owner.
    return leases.filter {
      $0.labels[Self.purposeLabel] == purpose.rawValue && $0.labels[Self.ownerLabel, default: ""] == owner
        && !active.contains($0.id)
    }
  }

  /// Deletes a lease even if the caller's task is cancelled. Errors are ignored, because the lease expires anyway.
  private func delete(_ id: String, collect: Bool) async {
    await client.cleanUp("delete the lease \(id)", client.leases.delete) {
      $0.id = id
      $0.sync = collect
    }
  }
}
