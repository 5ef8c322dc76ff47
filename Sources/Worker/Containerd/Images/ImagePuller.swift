import ClusterModel
import FoundationEssentials
import NIOCore
import OCI

/// Pulls one image into containerd: its content and its snapshots under a lease, and last its name.
struct ImagePuller: Sendable {
  let installer: ImageInstaller
  let registry: RegistryConfiguration
  let turns: DownloadTurns
  let cache: ManifestSource.Cache

  /// With pauses of 5 to 10 s, a pull outlasts an outage of five minutes.
  private static let attemptsInOutage = 64

  private var content: ContentStore { installer.content }

  /// An image's indexes, and the manifest for this node's platform.
  private struct Documents {
    var indexes: [FetchedManifest]
    var chosen: FetchedManifest
    var manifest: Manifest

    var all: [FetchedManifest] { indexes + [chosen] }
    var root: Descriptor { (indexes.first ?? chosen).descriptor }
    var blobs: [Descriptor] { ([manifest.config] + manifest.layers).distinct(by: \.digest) }
  }

  /// Where a pull gets its blobs.
  private struct Download {
    let reference: ImageReference
    let client: RegistryClient
    /// The names of the blobs that earlier pulls have left unfinished.
    let partial: Set<String>

    /// A download that 0.7.0 began names no repository, and is resumed too. containerd drops it after a day.
    func ref(of blob: Descriptor) -> String {
      let unnamed = Ingest.reference(for: blob)
      return partial.contains(unnamed) ? unnamed : Ingest.reference(for: blob, from: reference)
    }
  }

  func pull(_ reference: ImageReference, as name: String, meter: PullMeter) async throws -> PreparedImage {
    var registry = registry
    registry.retry.attemptsInOutage = Self.attemptsInOutage
    registry.onRetry = { meter.say("retrying: \($0.message)", isRetry: true) }
    meter.say("resolving \(reference)")
    return try await RegistryClient.withClient(for: reference.registry, registry) { client in
      let documents = try await documents(of: reference, ManifestSource(client: client, content: content, cache: cache))
      let partial = Set(try await content.partialDownloads().map(\.ref))
      let download = Download(reference: reference, client: client, partial: partial)
      do {
        let kept = documents.all.map(\.descriptor.digest) + documents.blobs.map(\.digest)
        var prepared = try await installer.leases.withDownload(of: documents.root.digest, blobs: kept) { lease in
          try await store(documents, as: name, from: download, lease: lease, meter: meter)
        }
        prepared.isPulled = true
        meter.say("pulled \(reference)")
        return prepared
      } catch let error as WarrenError where error.cause is ContentRefused || error.cause is PlatformMismatch {
        // Discard what has arrived. It is of no use on this node, or would keep the disk full while the pull is retried.
        try? await installer.leases.removeDownloads(of: documents.root.digest)
        for blob in documents.blobs {
          await content.abort(download.ref(of: blob), of: blob.digest, unlessWrittenIn: turns)
        }
        throw error
      }
    }
  }

  private func documents(of reference: ImageReference, _ source: ManifestSource) async throws -> Documents {
    var current = try await source.resolve(reference)
    var indexes: [FetchedManifest] = []
    while MediaType.isIndex(current.descriptor.mediaType) {
      guard indexes.count < 4 else {
        throw WarrenError(
          .invalidArgument, "the index of image \(reference) is nested too deeply: build the image again.")
      }
      indexes.append(current)
      let chosen = try installer.choose(from: try decode(Index.self, current, reference), name: "\(reference)")
      current = try await source.document(chosen.digest, of: reference)
    }
    let manifest = try decode(Manifest.self, current, reference)
    try installer.check(manifest, name: "\(reference)")
    guard manifest.config.size <= ContentStore.maximumDocument else {
      throw WarrenError(
        .resourceExhausted,
        "the configuration of image \(reference) is larger than 8 MiB, which is refused: build the image again.")
    }
    return Documents(indexes: indexes, chosen: current, manifest: manifest)
  }

  private func store(
    _ documents: Documents, as name: String, from download: Download, lease: String, meter: PullMeter
  ) async throws -> PreparedImage {
    let reference = download.reference
    let labels = ContentOrigin.labels(of: reference)
    for document in documents.all {
      try await content.store(document.bytes, as: document.descriptor, labels: labels, lease: lease)
    }
    let manifest = documents.manifest
    try await fetch(manifest.config, from: download) { _ in }
    let config = try await content.decode(ImageConfig.self, manifest.config.digest)
    try installer.check(config, name: "\(reference)")
    let parts = ImageInstaller.Parts(
      indexes: documents.indexes.map(\.descriptor.digest), manifestDescriptor: documents.chosen.descriptor,
      manifest: manifest, config: config)

    let (arrivals, arrive) = AsyncStream<Digest>.makeStream()
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask {
        try await fetchLayers(manifest.layers, from: download, meter: meter) { arrive.yield($0) }
        arrive.finish()
      }
      group.addTask { try await unpack(parts, as: arrivals, lease: lease, meter: meter) }
      // `waitForAll` would not cancel the other task after a failure.
      for try await _ in group {}
    }
    try await ImageNames(client: installer.client).keepPrevious(name, unless: documents.root.digest, lease: lease)
    return try await installer.name(parts, name, target: documents.root, from: .registry, lease: lease)
  }

  /// Downloads the layers from the lowest up, a few at a time.
  private func fetchLayers(
    _ layers: [Descriptor], from download: Download, meter: PullMeter, arrived: (Digest) -> Void
  ) async throws {
    var waiting = layers.distinct(by: \.digest)[...]
    meter.expect(waiting.reduce(0) { $0 + $1.size })
    try await withThrowingTaskGroup(of: Digest.self) { group in
      func next() {
        guard let layer = waiting.popFirst() else { return }
        group.addTask {
          try await fetch(layer, from: download) { meter.reached("\(layer.digest)", $0) }
          return layer.digest
        }
      }
      for _ in 0..<max(1, registry.downloadsAtOnce) { next() }
      while let digest = try await group.next() {
        arrived(digest)
        next()
      }
    }
  }

  /// Unpacks each layer as soon as it and those below it have arrived.
  private func unpack(
    _ parts: ImageInstaller.Parts, as arrivals: AsyncStream<Digest>, lease: String, meter: PullMeter
  ) async throws {
    var arrivals = arrivals.makeAsyncIterator()
    var arrived: Set<Digest> = []
    let layers = parts.manifest.layers
    do {
      try await installer.unpack(parts, lease: lease) { number in
        while !arrived.contains(layers[number].digest) {
          guard let digest = await arrivals.next() else { throw CancellationError() }
          arrived.insert(digest)
        }
        meter.say("unpacking layer \(number + 1) of \(layers.count)")
      }
    } catch let error as WarrenError where error.message.lowercased().contains("no space left") {
      throw WarrenError(error.code, error.message, cause: ContentRefused())
    }
  }

  /// Downloads a blob, skipping whatever part of it the registry has sent before.
  private func fetch(
    _ blob: Descriptor, from download: Download, progress: @escaping @Sendable (Int64) -> Void
  ) async throws {
    let reference = download.reference
    let sink = ContentSink(
      content: content, descriptor: blob, reference: reference, ref: download.ref(of: blob), turns: turns
    ) { try await download.client.has(blob, in: reference) }
    try await download.client.download(blob, of: reference, into: sink, progress: progress)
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
