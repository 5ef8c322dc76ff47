import ClusterModel
import FoundationEssentials
import GRPCCore
import ImageArchives
import NIOCore
import OCI
import SwiftProtobuf

/// containerd's content-addressed store of blobs. A blob's labels protect the blobs that it references from garbage
/// collection.
struct ContentStore: Sendable {
  let client: ContainerdClient

  /// The size limit of manifests and configurations, which are read into memory.
  static let maximumDocument = ImageArchive.maximumDocument

  /// The size of a blob, or nil if it is not there.
  func size(of digest: Digest) async throws -> Int64? { try await info(of: digest)?.size }

  func info(of digest: Digest) async throws -> Containerd_Services_Content_V1_Info? {
    try await unlessMissing {
      try await client.unary("look up content \(digest)", client.content.info) { $0.digest = "\(digest)" }.info
    }
  }

  /// - Throws: `WarrenError`: `.notFound` if the blob is missing, `.dataLoss` if it does not match its digest.
  func read(_ digest: Digest) async throws -> [UInt8] {
    let bytes = try await client.call("read content \(digest)") { metadata, options in
      try await client.content.read(.with { $0.digest = "\(digest)" }, metadata: metadata, options: options) {
        response in
        var bytes: [UInt8] = []
        for try await part in response.messages {
          guard bytes.count + part.data.count <= Self.maximumDocument else {
            throw WarrenError(
              .resourceExhausted, "\(digest) is larger than 8 MiB, the limit for a manifest or an image configuration.")
          }
          bytes += part.data
        }
        return bytes
      }
    }
    guard Digest(of: bytes) == digest else {
      throw WarrenError(.dataLoss, "content \(digest) in containerd is damaged: remove the image and pull it again.")
    }
    return bytes
  }

  /// Reads and decodes a manifest, an index or a configuration.
  func decode<T: Decodable>(_ type: T.Type, _ digest: Digest) async throws -> T {
    let bytes = try await read(digest)
    do { return try JSONDecoder().decode(type, from: Data(bytes)) } catch {
      throw WarrenError(
        .invalidArgument,
        "\(digest) is not a valid image \(T.self == ImageConfig.self ? "configuration" : "manifest"): build the image again.",
        cause: error)
    }
  }

  /// Stores an in-memory blob under a lease. It is not an error if containerd already has the blob.
  func store(_ bytes: [UInt8], as descriptor: Descriptor, labels: [String: String] = [:], lease: String) async throws {
    let ref = Ingest.reference(for: descriptor)
    do {
      try await Ingest(client: client, ref: ref, total: descriptor.size, expected: descriptor.digest, lease: lease).run
      { session in
        try await session.writeSkippingStored(ByteBuffer(bytes: bytes))
        _ = try await session.commit(labels: labels)
      }
    } catch let error as WarrenError where error.code == .alreadyExists {
      try await keep(descriptor.digest, in: lease)
      try await label(descriptor.digest, labels)
    } catch let error as WarrenError where error.code == .failedPrecondition || error.code == .invalidArgument {
      await abort(ref)
      throw Self.damaged(descriptor.digest, error)
    }
  }

  /// Adds labels to a blob, and keeps its existing labels.
  func label(_ digest: Digest, _ labels: [String: String]) async throws {
    guard !labels.isEmpty else { return }
    try await client.unary("label content \(digest)", client.content.update) {
      $0.info.digest = "\(digest)"
      $0.info.labels = labels
      $0.updateMask.paths = labels.keys.sorted().map { "labels.\($0)" }
    }
  }

  /// Adds a blob to a lease. The blob need not exist yet.
  func keep(_ digest: Digest, in lease: String) async throws {
    try await Leases.add(resource: "\(digest)", type: "content", to: lease, client: client)
  }

  /// Discards the partial blob under `ref`. Best effort: containerd drops it by itself a day later.
  func abort(_ ref: String) async {
    _ = try? await client.unary("drop the unfinished content \(ref)", client.content.abort) { $0.ref = ref }
  }

  /// Discards a partial download, unless a pull is writing it now.
  /// - Returns: whether it was discarded.
  @discardableResult
  func abort(_ ref: String, of blob: Digest, unlessWrittenIn turns: DownloadTurns) async -> Bool {
    guard turns.enterIfFree(blob) else { return false }
    defer { turns.leave(blob) }
    await abort(ref)
    return true
  }

  /// The layers and configurations that have arrived in part, with the bytes that containerd has of each.
  func partialDownloads() async throws -> [(ref: String, blob: Digest, bytes: Int64)] {
    try await client.unary("list unfinished content", client.content.listStatuses).statuses.compactMap { status in
      guard let match = status.ref.wholeMatch(of: /(?:layer|config)-(\S*).*/), let blob = try? Digest(String(match.1))
      else { return nil }
      return (status.ref, blob, status.offset)
    }
  }

  /// Every blob of this namespace with its size.
  func sizes() async throws -> [String: Int64] {
    try await client.call("list content") { metadata, options in
      try await client.content.list(.init(), metadata: metadata, options: options) { response in
        var sizes: [String: Int64] = [:]
        for try await part in response.messages {
          for info in part.info { sizes[info.digest] = info.size }
        }
        return sizes
      }
    }
  }

  static func damaged(_ digest: Digest, _ cause: (any Error)? = nil) -> WarrenError {
    WarrenError(
      .dataLoss,
      "what was received for \(digest) does not have that digest: try again; if it stays so, its source is damaged.",
      cause: cause)
  }
}
