package import ClusterModel
package import Logging
import OCI

/// The images of this node: pulls, loads, lists and removes them in containerd.
package actor ImageStore {
  let client: ContainerdClient
  private let registry: RegistryConfiguration
  let logger: Logger
  let pulls = SharedPulls()
  let turns = DownloadTurns()
  private let manifests = ManifestSource.Cache()
  private var oversized = OversizedImages()
  /// The `REPOSITORY@DIGEST`s that their registries refused the last time that they answered.
  var refused: Set<String> = []
  let leases: Leases
  /// The snapshotter, once chosen: overlayfs, or native where overlayfs does not work.
  private var snapshotter: String?
  /// Prepared images by name. An entry saves rereading the manifest and configuration while the digest is unchanged.
  private var known: [String: PreparedImage] = [:]
  private static let mostKnown = 256
  /// Keeps a list of images within the size limit of a message, whatever an image's configuration holds.
  private static let largestListedConfig: Int64 = 256 << 10
  /// The names that were in use at the last `noteUse`, or have been requested since.
  var used: Set<String> = []
  var containerdRoot: String?
  var names: ImageNames { ImageNames(client: client) }

  /// - Parameter owner: labels this store's leases. No two stores may have the same owner at once.
  package init(client: ContainerdClient, registry: RegistryConfiguration, owner: String = "", logger: Logger) {
    leases = Leases(client: client, owner: owner)
    self.client = client
    self.registry = registry
    self.logger = logger
  }

  /// Removes leases left by earlier pulls and loads, because the process was killed or containerd was unreachable.
  package func removeLeftovers() async throws { try await leases.removeLeftovers(names) }

  /// Returns the image, and pulls it if this node lacks it. Concurrent callers share one pull of an image, which
  /// continues if one caller is cancelled.
  /// - Parameters:
  ///   - digest: the digest that the tag is pinned to; empty if it is not pinned.
  ///   - refresh: whether to ask the registry for an unpinned tag's current digest. If that fails, the local image is
  ///     used, and its `refreshProblem` says why.
  ///   - fromPeer: copies the image from another node that loaded it from an archive, and returns whether the local
  ///     copy is now usable. It is tried before the registry, which may have a different image under the same name. It
  ///     is asked for a pulled copy only after the registry could not be reached.
  package func ensure(
    _ reference: String, digest: String = "", refresh: Bool = false, mayPull: Bool = true, login: RegistryLogin? = nil,
    progress: @escaping @Sendable (PullProgress) -> Void = { _ in },
    fromPeer: @escaping @Sendable (MissingImage) async throws -> Bool = { _ in false }
  ) async throws -> PreparedImage {
    var missing = MissingImage(reference: reference)
    let reference = try Self.parse(reference)
    used.insert("\(reference)")
    let copy = try await local(reference)
    if let copy, copy.digest == digest || reference.digest != nil { return copy }
    let pinned = reference.digest == nil ? (try? Digest(digest)).map(reference.pinned(to:)) : nil
    if let pinned {
      if let image = try await local(pinned) { return image }
      missing.digest = digest
      if let copy, !copy.isPulled { missing.ownDigest = copy.digest }
    } else if let copy, !copy.isPulled || !mayPull {
      guard copy.isSpare else { return copy }
      // The user does not know of a spare copy, and so may have loaded a newer image of this name only elsewhere.
      missing.ownDigest = copy.digest
      if let current = try await load(missing, as: [reference], fromPeer) { return current }
      throw WarrenError(
        .unavailable,
        "this node has only a spare copy of \(reference), which may be outdated; start the node on which the image "
          + "was last loaded or built, or use 'warren image load'")
    }
    if copy == nil || pinned != nil, let shared = try await load(missing, as: [pinned, reference], fromPeer) {
      return shared
    }
    guard mayPull else {
      throw WarrenError(
        .notFound,
        "no node that can be reached has the image \(reference) on record, and its pull policy is never; "
          + "use 'warren image load', or build it again")
    }
    // Podman and buildah name local builds `localhost/…`. Never pull these: any task may be serving the node's port 80.
    if copy == nil, reference.registry == "localhost", reference.digest == nil {
      throw WarrenError(
        .notFound,
        "no node that can be reached has the image \(reference) on record; use 'warren image load', or build it again; "
          + "for a registry on this node, add its port to the name or use 'warren image pull'")
    }
    if let exact = pinned ?? (reference.digest == nil ? nil : reference) {
      let name = copy == nil ? reference : exact
      if let image = try await pullUnlessAway(exact, as: name, login: login, progress: progress) { return image }
      missing = MissingImage(reference: missing.reference, digest: exact.identifier)
      missing.isPulled = true
      if !wasRefused(exact), let shared = try await load(missing, as: [exact], fromPeer) { return shared }
      return try await pull(exact, as: name, login: login, progress: progress)
    }
    guard let copy else { return try await pull(reference, login: login, progress: progress) }
    guard refresh else { return copy }
    return try await pulls.run("refresh \(reference)", progress: progress) { progress in
      try await self.refresh(copy, of: reference, login: login, progress: progress)
    }
  }

  /// Pulls the tag if the registry has another image than `copy`. The registry is asked only once, so that an offline
  /// site is not held up.
  private func refresh(
    _ copy: PreparedImage, of reference: ImageReference, login: RegistryLogin?,
    progress: @escaping @Sendable (PullProgress) -> Void
  ) async throws -> PreparedImage {
    let current: Digest
    do {
      current = try await lookUp(reference, login: login, attempts: 1) { try await $0.manifests.digest(of: reference) }
    } catch let error as WarrenError {
      logger.warning(
        "image.not-resolved", metadata: ["image": "\(reference)", "reason": "\(error)", "using": "this node's copy"])
      var kept = copy
      kept.refreshProblem = error.message
      return kept
    }
    return "\(current)" == copy.digest ? copy : try await pull(reference, login: login, progress: progress)
  }

  /// Looks up a tag in the registry, without pulling the image.
  package func lookUp(_ query: TagQuery, login: RegistryLogin?) async throws -> TagAnswer {
    let reference = try Self.parse(query.reference)
    if !query.includesLoaded, try await loadedEntry(reference) != nil { return TagAnswer() }
    return try await lookUp(reference, login: login) { try await $0.answer(query) }
  }

  /// Whether the image exists for this node's platform. Does not pull the image.
  package func hasPlatform(of reference: String, login: RegistryLogin?) async throws -> Bool {
    let reference = try Self.parse(reference)
    do {
      if try await local(reference) == nil {
        try await lookUp(reference, login: login) { try await $0.checkPlatform() }
      }
      return true
    } catch let error as WarrenError where error.cause is PlatformMismatch {
      return false
    }
  }

  /// - Parameter attempts: few by default, because a user may be waiting while many images are looked up.
  private func lookUp<Answer: Sendable>(
    _ reference: ImageReference, login: RegistryLogin?, attempts: Int = 3,
    _ ask: @Sendable (TagLookup) async throws -> Answer
  ) async throws -> Answer {
    let installer = try await installer()
    var registry = configuration(with: login)
    registry.retry.attempts = attempts
    registry.retry.longestRetryAfter = .seconds(10)
    return try await RegistryClient.withClient(for: reference.registry, registry) { @Sendable [manifests] client in
      let source = ManifestSource(client: client, content: installer.content, cache: manifests)
      return try await ask(TagLookup(reference: reference, manifests: source, installer: installer))
    }
  }

  /// Points the local tag at the digest in `pinned` (`NAME:TAG@DIGEST`). If this node lacks that image, the tag is
  /// removed instead, so that the next request for it goes to the registry.
  package func moveTag(to pinned: String) async throws {
    let reference = try Self.parse(pinned)
    guard let tag = reference.tag, let digest = reference.digest else { return }
    let name = "\(reference.name):\(tag)"
    if try await names.entry(name)?.target.digest == digest { return }
    try await leases.with(collect: false) { @Sendable [names] lease in
      try await names.keepPrevious(name, unless: digest, lease: lease)
      if let new = try await names.entry("\(reference)") {
        try await names.copy(new, to: name, lease: lease)
      } else {
        _ = try await names.remove(name)
      }
    }
  }

  private func configuration(with login: RegistryLogin?) -> RegistryConfiguration {
    var registry = registry
    registry.login = login.map { .basic(user: $0.username, password: $0.password) }
    return registry
  }

  /// Pulls the registry's current version of the image, even if it did not fit the last time.
  package func pull(
    _ reference: String, login: RegistryLogin? = nil, progress: @escaping @Sendable (PullProgress) -> Void = { _ in }
  ) async throws -> PreparedImage {
    let reference = try Self.parse(reference)
    oversized.forget("\(reference)")
    return try await pull(reference, login: login, progress: progress)
  }

  /// Reads an OCI layout or `docker save` archive: tar, plain or compressed with gzip or zstd. Either all of its images
  /// are loaded, or none.
  package func load(_ archive: AsyncThrowingStream<[UInt8], any Error>) async throws -> [NodeImage] {
    let installer = try await installer()
    let names = try await ImageLoader(installer: installer).load(archive)
    logger.info("image.loaded", metadata: ["images": .array(names.map { .string($0) })])
    return try await list().filter { names.contains($0.reference) }
  }

  package func hasLayer(_ digest: String) async throws -> Bool {
    guard let digest = try? Digest(digest) else { return false }
    return try await installer().content.size(of: digest) != nil
  }

  /// - Parameter inUse: references that tasks of this node use.
  package func list(inUse: Set<String> = []) async throws -> [NodeImage] {
    let installer = try await installer()
    let used = Self.normalize(inUse)
    var images: [NodeImage] = []
    for entry in try await names.all() {
      // List an image even if it is incomplete or for another platform, so that the user can remove it.
      let parts = try? await installer.parts(of: entry.target, name: entry.name)
      var image = NodeImage(
        reference: entry.name, digest: "\(entry.target.digest)", sizeBytes: parts?.size ?? entry.target.size,
        createdAt: entry.createdAt, inUse: used.contains(entry.name))
      image.isSpare = entry.isSpare
      if let parts, parts.manifest.config.size <= Self.largestListedConfig {
        image.defaults = ContainerSpec(defaultsOf: parts.config)
        image.platform = "\(parts.config.platform)"
      }
      images.append(image)
    }
    return images
  }

  /// - Throws: `WarrenError(.notFound)` if this node has no such image.
  package func remove(_ reference: String) async throws {
    let reference = try Self.parse(reference)
    guard try await names.remove("\(reference)") else {
      throw WarrenError(.notFound, "there is no image \(reference) on this node: see warren image list.")
    }
    logger.info("image.removed", metadata: ["image": "\(reference)"])
  }

  /// Removes every image that is neither in use nor being pulled, with any content and snapshots no longer needed.
  /// - Parameter inUse: returns the references to keep. It is called before each removal, because new tasks may arrive
  ///   while a removal waits for containerd's garbage collection.
  /// - Returns: the names removed, and the bytes of content and unpacked layers that were freed.
  package func prune(
    only references: [String] = [], inUse: @Sendable () async throws -> Set<String>
  ) async throws -> (references: [String], freedBytes: Int64) {
    let before = try await footprint()
    var removed: [String] = []
    let chosen = Set(references.compactMap { try? ImageReference($0).description })
    for entry in try await names.all() where references.isEmpty || chosen.contains(entry.name) {
      let kept = Self.normalize(try await inUse()).union(await pulls.references)
      if kept.contains(entry.name) { continue }
      if try await names.remove(entry.name) { removed.append(entry.name) }
    }
    let freed = max(0, before - (try await footprint()))
    logger.info("image.pruned", metadata: ["images": .array(removed.map { .string($0) }), "bytes": "\(freed)"])
    return (removed, freed)
  }

  /// The bytes that all images take on the disk.
  func footprint() async throws -> Int64 {
    try await ContentStore(client: client).sizes().values.reduce(0, +) + UnpackedLayers(client: client).size()
  }

  /// - Parameter awaitsContact: see `RetryPolicy`.
  func pull(
    _ reference: ImageReference, as name: ImageReference? = nil, login: RegistryLogin?, awaitsContact: Bool = true,
    progress: @escaping @Sendable (PullProgress) -> Void
  ) async throws -> PreparedImage {
    let free = freeBytes
    if let free, !oversized.mayFit("\(reference)", freeBytes: free, now: .now) {
      throw OversizedImages.error(about: "\(reference)")
    }
    var registry = configuration(with: login)
    registry.retry.awaitsContact = awaitsContact
    do {
      let image = try await download(reference, as: name, from: registry, progress: progress)
      refused.remove(reference.withoutTag)
      return image
    } catch let error as WarrenError
      where error.cause is ContentRefused && error.message.lowercased().contains("no space left")
    {
      // Something else may have taken the room during the pull, and may give it back.
      if let free { oversized.note("\(reference)", freeBytes: min(free, freeBytes ?? free), now: .now) }
      throw OversizedImages.error(about: "\(reference)")
    } catch let error as WarrenError where error.isRefusalOfImage && reference.digest != nil {
      refused.insert(reference.withoutTag)
      throw error
    }
  }

  private var freeBytes: Int64? { (try? directory()).flatMap(OversizedImages.freeBytes) }

  private func download(
    _ reference: ImageReference, as name: ImageReference?, from registry: RegistryConfiguration,
    progress: @escaping @Sendable (PullProgress) -> Void
  ) async throws -> PreparedImage {
    let puller = ImagePuller(installer: try await installer(), registry: registry, turns: turns, cache: manifests)
    let logger = logger
    return try await pulls.run("\(reference)", progress: progress) { report in
      let start = ContinuousClock.now
      logger.info("image.pull.started", metadata: ["image": "\(reference)"])
      do {
        let image = try await puller.pull(reference, as: "\(name ?? reference)", meter: PullMeter(report: report))
        logger.info(
          "image.pulled",
          metadata: ["image": "\(reference)", "digest": "\(image.digest)", "took": "\(ContinuousClock.now - start)"])
        return image
      } catch {
        logger.warning("image.pull.failed", metadata: ["image": "\(reference)", "reason": "\(error)"])
        throw error
      }
    }
  }

  /// Returns the local image, if there is one. The reference `name:tag@digest` also matches an image named `name:tag`
  /// that has this digest, because images loaded from archives have no digest in their name.
  func local(_ reference: ImageReference) async throws -> PreparedImage? {
    let installer = try await installer()
    let tagged = reference.digest == nil ? nil : reference.tag.map { "\(reference.name):\($0)" }
    for name in ["\(reference)", tagged].compactMap({ $0 }) {
      guard let entry = try await names.entry(name) else { continue }
      if let digest = reference.digest, digest != entry.target.digest { continue }
      var image = try await installed(entry, installer)
      if image == nil { image = try await unlessMissing { @Sendable in try await self.unpackAgain(entry, installer) } }
      guard var image else { continue }
      image.isPulled = try await names.isPulled(entry)
      image.isSpare = entry.isSpare
      return image
    }
    return nil
  }

  private func installed(_ entry: ImageNames.Entry, _ installer: ImageInstaller) async throws -> PreparedImage? {
    if let image = known[entry.name], image.digest == "\(entry.target.digest)", try await installer.isUnpacked(image) {
      return image
    }
    guard let image = try await installer.installed(entry) else { return nil }
    if known.count >= Self.mostKnown { known = [:] }
    known[entry.name] = image
    return image
  }

  /// Unpacks an image whose blobs are stored, but whose layers are not unpacked in the current snapshotter.
  private func unpackAgain(_ entry: ImageNames.Entry, _ installer: ImageInstaller) async throws -> PreparedImage {
    let parts = try await installer.parts(of: entry.target, name: entry.name)
    return try await leases.with(collect: false) { lease in
      try await installer.install(
        parts, as: entry.name, target: entry.target, from: entry.source, lease: lease)
    }
  }

  func installer() async throws -> ImageInstaller {
    if snapshotter == nil { snapshotter = try await Unpacker.choose(client, leases: leases) }
    let name = snapshotter ?? "overlayfs"
    return ImageInstaller(client: client, leases: leases, platform: .current, snapshotter: name)
  }

  static func parse(_ reference: String) throws -> ImageReference {
    do { return try ImageReference(reference) } catch { throw WarrenError(.invalidArgument, "\(error).") }
  }

  /// Converts references to containerd's image names. For `NAME:TAG@DIGEST`, the result also includes `NAME:TAG`.
  static func normalize(_ references: Set<String>) -> Set<String> {
    Set(references.compactMap { try? ImageReference($0) }.flatMap(\.storedNames))
  }
}
