import ClusterModel
import FoundationEssentials
import NIOConcurrencyHelpers
import NIOCore
import OCI

/// Pulls one image into containerd: first its content under a lease, then its snapshots, and last its name.
struct ImagePuller: Sendable {
  let installer: ImageInstaller
  let registry: RegistryConfiguration
  let turns: DownloadTurns

  private var content: ContentStore { installer.content }

  func pull(_ reference: ImageReference, as name: String, meter: PullMeter) async throws -> PreparedImage {
    var registry = registry
    registry.onRetry = { meter.say("retrying: \($0.message)", isRetry: true) }
    meter.say("resolving \(reference)")
    return try await RegistryClient.withClient(for: reference.registry, registry) { client in
      try await installer.leases.with(collect: false) { lease in
        let root = try await client.resolve(reference)
        let parts = try await fetchDocuments(root, reference, from: client, lease: lease)
        let layers = parts.manifest.layers
        meter.expect(layers.reduce(0) { $0 + $1.size })
        try await fetchLayers(layers, reference, from: client, lease: lease, meter: meter)
        try await ImageNames(client: installer.client).keepPrevious(name, unless: root.descriptor.digest, lease: lease)
        var prepared = try await installer.install(
          parts, as: name, target: root.descriptor, from: .registry, lease: lease, meter: meter)
        prepared.isPulled = true
        meter.say("pulled \(reference)")
        return prepared
      }
    }
  }

  /// Fetches and stores the image's indexes, manifest and configuration.
  private func fetchDocuments(
    _ root: FetchedManifest, _ reference: ImageReference, from client: RegistryClient, lease: String
  ) async throws -> ImageInstaller.Parts {
    var current = root
    var indexes: [Digest] = []
    while MediaType.isIndex(current.descriptor.mediaType) {
      guard indexes.count < 4 else {
        throw WarrenError(
          .invalidArgument, "the index of image \(reference) is nested too deeply: build the image again.")
      }
      try await content.store(current.bytes, as: current.descriptor, labels: source(reference), lease: lease)
      indexes.append(current.descriptor.digest)
      let chosen = try installer.choose(from: try decode(Index.self, current, reference), name: "\(reference)")
      current = try await client.manifest(chosen, of: reference)
    }
    let manifest = try decode(Manifest.self, current, reference)
    try installer.check(manifest, name: "\(reference)")
    try await content.store(current.bytes, as: current.descriptor, labels: source(reference), lease: lease)
    guard manifest.config.size <= ContentStore.maximumDocument else {
      throw WarrenError(
        .resourceExhausted,
        "the configuration of image \(reference) is larger than 8 MiB, which is refused: build the image again.")
    }
    try await fetch(manifest.config, reference, from: client, lease: lease) { _ in }
    let config = try await content.decode(ImageConfig.self, manifest.config.digest)
    try installer.check(config, name: "\(reference)")
    return .init(indexes: indexes, manifestDescriptor: current.descriptor, manifest: manifest, config: config)
  }

  private func fetchLayers(
    _ layers: [Descriptor], _ reference: ImageReference, from client: RegistryClient, lease: String, meter: PullMeter
  )
    async throws
  {
    var waiting = layers.distinct(by: \.digest)[...]
    let begun = NIOLockedValueBox<Set<Digest>>([])
    do {
      try await withThrowingTaskGroup(of: Void.self) { group in
        func next() {
          guard let layer = waiting.popFirst() else { return }
          group.addTask {
            try await fetch(layer, reference, from: client, lease: lease) { done in
              begun.withLockedValue { _ = $0.insert(layer.digest) }
              meter.reached("\(layer.digest)", done)
            }
          }
        }
        for _ in 0..<max(1, registry.downloadsAtOnce) { next() }
        while try await group.next() != nil { next() }
      }
    } catch let error as WarrenError where error.cause is ContentRefused {
      // Discard the partial layers, or they would keep the disk full for as long as the pull is retried. Leave alone
      // any layer that another pull started or is writing now.
      let ours = begun.withLockedValue { $0 }
      for layer in layers where ours.contains(layer.digest) && turns.enterIfFree(layer.digest) {
        await content.abort(Ingest.reference(for: layer))
        turns.leave(layer.digest)
      }
      throw error
    }
  }

  /// Downloads a blob, skipping whatever part of it containerd already has.
  private func fetch(
    _ blob: Descriptor, _ reference: ImageReference, from client: RegistryClient, lease: String,
    progress: @escaping @Sendable (Int64) -> Void
  ) async throws {
    // Lease the digest first, so that the blob cannot be collected at any point.
    try await content.keep(blob.digest, in: lease)
    let sink = ContentSink(content: content, descriptor: blob, labels: source(reference), turns: turns)
    try await client.download(blob, of: reference, into: sink, progress: progress)
  }

  /// The label in which containerd records where content came from. It always fits the 4096-byte limit of a label.
  private func source(_ reference: ImageReference) -> [String: String] {
    ["containerd.io/distribution.source.\(reference.registry)": reference.repository]
  }

  private func decode<T: Decodable>(_ type: T.Type, _ document: FetchedManifest, _ reference: ImageReference) throws
    -> T
  {
    do { return try JSONDecoder().decode(type, from: Data(document.bytes)) } catch {
      throw WarrenError(
        .invalidArgument,
        "manifest \(document.descriptor.digest) of image \(reference) is not valid: build the image again.",
        cause: error)
    }
  }
}
