import ClusterModel
import FoundationEssentials
import GRPCCore
import OCI
import SwiftProtobuf

/// The image names in containerd's namespace, and their targets. A name protects its content from garbage collection.
struct ImageNames: Sendable {
  let client: ContainerdClient

  struct Entry: Sendable {
    var name: String
    var target: Descriptor
    /// When the name began to stand for this image.
    var createdAt: Timestamp
    /// When the image was last pulled, or when it last stopped being used.
    var usedAt: Timestamp
    /// Where the image came from; nil if it was stored by an earlier version of Warren or by another program.
    var source: Source?
    /// See `NodeImage.isSpare`.
    var isSpare = false
  }

  enum Source: String, Sendable { case registry, archive }

  private static let sourceLabel = "warren.source"
  private static let spareLabel = "warren.spare"
  private static let usedLabel = "warren.used"
  /// The Unix time in milliseconds at which the name moved to its image. containerd keeps only the name's first time.
  private static let movedLabel = "warren.moved"

  /// Whether the image came from a registry. Otherwise this node may have the only copy.
  func isPulled(_ entry: Entry) async throws -> Bool {
    if let source = entry.source { return source == .registry }
    let labels = try await ContentStore(client: client).info(of: entry.target.digest)?.labels
    return labels?.keys.contains { $0.hasPrefix("containerd.io/distribution.source.") } ?? false
  }

  /// Sets `usedAt` to now by making a dummy update, because containerd records the time of every update.
  func touch(_ name: String) async throws { try await label(name, as: Self.usedLabel, to: "note the use of") }

  /// The mark lasts until the name is loaded or pulled again.
  func markAsSpare(_ name: String) async throws { try await label(name, as: Self.spareLabel, to: "mark the spare") }

  private func label(_ name: String, as label: String, to purpose: String) async throws {
    try await client.unary("\(purpose) image \(name)", client.images.update) {
      $0.image.name = name
      // containerd 1.7 panics on an image without a target. The update mask keeps this empty target from being stored.
      $0.image.target = .init()
      $0.image.labels = [label: "true"]
      $0.updateMask.paths = ["labels.\(label)"]
    }
  }

  func entry(_ name: String) async throws -> Entry? {
    let image = try await unlessMissing {
      try await client.unary("look up image \(name)", client.images.get) { $0.name = name }.image
    }
    return try image.map(Self.entry)
  }

  func all() async throws -> [Entry] {
    let images = try await client.unary("list images", client.images.list).images
    return try images.map(Self.entry).sorted(on: \.name)
  }

  func set(_ name: String, to target: Descriptor, from source: Source?, lease: String) async throws {
    let image = Containerd_Services_Images_V1_Image.with {
      $0.name = name
      $0.target = Containerd_Types_Descriptor(target)
      $0.labels[Self.sourceLabel] = source?.rawValue
    }
    do {
      try await client.unary("name image \(name)", lease: lease, client.images.create) { $0.image = image }
    } catch let error as WarrenError where error.code == .alreadyExists {
      let isMove = try await entry(name)?.target.digest != target.digest
      try await client.unary("name image \(name)", lease: lease, client.images.update) {
        $0.image = image
        $0.image.labels[Self.movedLabel] = "\(Int64(Date.now.timeIntervalSince1970 * 1000))"
        let labels: [String] = [Self.sourceLabel, Self.spareLabel] + (isMove ? [Self.movedLabel] : [])
        $0.updateMask.paths = ["target"] + labels.map { "labels.\($0)" }
      }
    }
  }

  /// Call before moving a tag to another image. Keeps the tag's old image under the name `name@digest`, because running
  /// service revisions and rollbacks are pinned to that digest.
  func keepPrevious(_ name: String, unless digest: Digest, lease: String) async throws {
    guard !name.contains("@"), let previous = try await entry(name), previous.target.digest != digest else { return }
    try await copy(previous, to: "\(name)@\(previous.target.digest)", lease: lease)
  }

  /// Gives an image a further name.
  func copy(_ entry: Entry, to name: String, lease: String) async throws {
    try await set(name, to: entry.target, from: try await isPulled(entry) ? .registry : .archive, lease: lease)
    if entry.isSpare { try await markAsSpare(name) }
  }

  /// Removes a name, and waits until the content that no other name references is deleted.
  /// - Returns: whether the name existed.
  func remove(_ name: String) async throws -> Bool {
    let removed = try await unlessMissing {
      try await client.unary("remove image \(name)", timeout: .seconds(120), client.images.delete) {
        $0.name = name
        $0.sync = true
      }
    }
    return removed != nil
  }

  private static func entry(_ image: Containerd_Services_Images_V1_Image) throws -> Entry {
    let target = Descriptor(
      mediaType: image.target.mediaType, digest: try Digest(image.target.digest), size: image.target.size)
    let moved = image.labels[movedLabel].flatMap { Int64($0) }.map { Timestamp.epoch + .milliseconds($0) }
    return Entry(
      name: image.name, target: target, createdAt: moved ?? Timestamp(image.createdAt),
      usedAt: Timestamp(image.updatedAt),
      source: image.labels[sourceLabel].flatMap(Source.init), isSpare: image.labels[spareLabel] == "true")
  }
}
