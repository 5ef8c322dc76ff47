import CLinux
import ClusterModel
import Foundation
import GRPCCore
import Glibc
import OCI
import SwiftProtobuf

/// Turns the layers of an image into a chain of snapshots.
struct Unpacker: Sendable {
  let client: ContainerdClient
  let snapshotter: String

  private static let diffIDLabel = "containerd.io/uncompressed"

  /// Returns the snapshotter to use: overlayfs if a test mount works, otherwise native. Returns nil if the test cannot
  /// run now, for example on a full disk.
  static func choose(_ client: ContainerdClient, leases: Leases) async throws -> String? {
    let overlay = Unpacker(client: client, snapshotter: "overlayfs")
    if try await overlay.isLoaded() {
      guard let mounts = try? await leases.with(collect: false, { try await overlay.canMount(lease: $0) }) else {
        return nil
      }
      if mounts { return overlay.snapshotter }
    }
    if try await Unpacker(client: client, snapshotter: "native").isLoaded() { return "native" }
    throw WarrenError(
      .failedPrecondition,
      "containerd has no usable overlayfs or native snapshotter: see its log for why they did not load.")
  }

  private func isLoaded() async throws -> Bool {
    do { _ = try await exists("warren-probe") } catch let error as WarrenError
      where [.invalidArgument, .failedPrecondition].contains(error.code)
    {
      return false
    }
    return true
  }

  /// Tests whether overlay mounts work. containerd loads its overlayfs snapshotter even where they do not: on a file
  /// system that cannot hold an upper directory, such as overlayfs itself.
  private func canMount(lease: String) async throws -> Bool {
    let mounts = try await client.unary("prepare a trial snapshot", lease: lease, client.snapshots.prepare) {
      $0.snapshotter = snapshotter
      $0.key = lease
    }.mounts
    let root = mounts.first?.source ?? ""
    var works = true
    // If containerd uses mounts that this process cannot see, `mkdir` fails. In that case assume that overlayfs works.
    if root.hasPrefix("/"), ["lower", "upper", "work", "merged"].allSatisfy({ mkdir("\(root)/\($0)", 0o700) == 0 }) {
      let options = "lowerdir=\(root)/lower,upperdir=\(root)/upper,workdir=\(root)/work"
      works = options.withCString {
        mount("overlay", "\(root)/merged", "overlay", 0, $0) == 0 || ![EINVAL, ENODEV].contains(errno)
      }
      umount2("\(root)/merged", Int32(MNT_DETACH))
    }
    await remove(lease)
    return works
  }

  func exists(_ name: String) async throws -> Bool {
    let found = try await unlessMissing {
      try await client.unary("look up snapshot \(name)", client.snapshots.stat) {
        $0.snapshotter = snapshotter
        $0.key = name
      }
    }
    return found != nil
  }

  /// Unpacks the missing layers, under `lease`.
  /// - Returns: the chain ID of the top layer.
  func unpack(
    _ manifest: Manifest, _ config: ImageConfig, lease: String, before: (_ layer: Int) async throws -> Void
  ) async throws -> Digest {
    let chain = Digest.chainIDs(of: config.diffIDs)
    guard chain.count == manifest.layers.count, let top = chain.last else {
      throw WarrenError(
        .invalidArgument,
        "the image has \(manifest.layers.count) layers but its configuration lists \(chain.count): it is damaged, or has none; build it again."
      )
    }
    for (number, layer) in manifest.layers.enumerated() {
      let isUnpacked = try await keepExisting(chain[number], lease)
      try await before(number)
      if isUnpacked, try await isKnown(layer, toHave: config.diffIDs[number]) { continue }
      try await apply(
        layer, diffID: config.diffIDs[number], name: chain[number], parent: number == 0 ? nil : chain[number - 1],
        lease: lease)
    }
    return top
  }

  /// Whether the layer was seen to unpack to this diff id. The image's word is not enough: with the diff ids of another
  /// image, it would get that image's snapshots.
  private func isKnown(_ layer: Descriptor, toHave diffID: Digest) async throws -> Bool {
    try await ContentStore(client: client).info(of: layer.digest)?.labels[Self.diffIDLabel] == "\(diffID)"
  }

  /// Returns whether the snapshot exists. Adds it to `lease` first, so garbage collection cannot remove it afterwards.
  private func keepExisting(_ name: Digest, _ lease: String) async throws -> Bool {
    try await Leases.add(resource: "\(name)", type: "snapshots/\(snapshotter)", to: lease, client: client)
    return try await exists("\(name)")
  }

  private func apply(_ layer: Descriptor, diffID: Digest, name: Digest, parent: Digest?, lease: String) async throws {
    let key = "extract-\(String(UInt64.random(in: .min ... .max), radix: 36)) \(name)"
    // No timeout, because the native snapshotter copies all the lower layers.
    let mounts = try await client.whileAnswering(first: .seconds(30)) {
      try await client.unary(
        "prepare a snapshot for layer \(layer.digest)", timeout: nil, lease: lease, client.snapshots.prepare
      ) {
        $0.snapshotter = snapshotter
        $0.key = key
        $0.parent = parent?.description ?? ""
      }.mounts
    }
    do {
      let applied = try await client.unary(
        "unpack layer \(layer.digest)", timeout: nil, lease: lease, client.diff.apply
      ) {
        $0.diff = Containerd_Types_Descriptor(layer)
        $0.mounts = mounts
      }.applied.digest
      guard applied == "\(diffID)" else {
        throw WarrenError(
          .dataLoss,
          "layer \(layer.digest) unpacks to \(applied), not to \(diffID) as the image says: the image is damaged; build it again."
        )
      }
      try await sync(layer, on: mounts)
      try await commit(key: key, name: name, lease: lease)
      try await ContentStore(client: client).label(layer.digest, [Self.diffIDLabel: "\(diffID)"])
    } catch {
      await remove(key)
      throw error
    }
  }

  /// Flushes an unpacked layer to disk. containerd syncs only its database, so after a power cut it would keep a
  /// snapshot whose files are empty.
  private func sync(_ layer: Descriptor, on mounts: [Containerd_Types_Mount]) async throws {
    guard let folder = LayeredFiles(mounts).layers.first else { return }
    // The sync blocks until the disk is done, so it gets a thread of its own.
    let failure = await withCheckedContinuation { (continuation: CheckedContinuation<Int32, Never>) in
      Thread.detachNewThread { continuation.resume(returning: clinux_sync_file_system(folder)) }
    }
    // Ignore ENOENT, which means that the folder is on a mount that only containerd can see.
    guard failure == 0 || failure == ENOENT else {
      throw WarrenError(
        .failedPrecondition,
        "layer \(layer.digest) could not be written to \(folder): \(String(cString: strerror(failure))); check the disk."
      )
    }
  }

  private func commit(key: String, name: Digest, lease: String) async throws {
    do {
      try await client.unary("commit snapshot \(name)", lease: lease, client.snapshots.commit) {
        $0.snapshotter = snapshotter
        $0.key = key
        $0.name = "\(name)"
      }
    } catch let error as WarrenError where error.code == .alreadyExists {
      await remove(key)
    }
  }

  private func remove(_ key: String) async {
    await client.cleanUp("remove snapshot \(key)", client.snapshots.remove) {
      $0.snapshotter = snapshotter
      $0.key = key
    }
  }
}

extension Containerd_Types_Descriptor {
  init(_ descriptor: Descriptor) {
    self = .with {
      $0.mediaType = descriptor.mediaType
      $0.digest = "\(descriptor.digest)"
      $0.size = descriptor.size
    }
  }
}
