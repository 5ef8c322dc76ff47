package import ClusterModel
import Logging
import OCI

// Images that come from other nodes, or go to them.
extension ImageStore {
  /// - Parameter names: the names under which the image may arrive, in order of preference.
  func load(
    _ missing: MissingImage, as names: [ImageReference?],
    _ fromPeer: @escaping @Sendable (MissingImage) async throws -> Bool
  ) async throws -> PreparedImage? {
    struct NotShared: Error {}
    let names = names.compactMap(\.self)
    do {
      return try await pulls.run("share \(names[0]) \(missing.isPulled)", progress: { _ in }) { _ in
        guard try await fromPeer(missing) else { throw NotShared() }
        for name in names {
          if let image = try await self.local(name), image.isPulled == missing.isPulled { return image }
        }
        throw NotShared()
      }
    } catch is NotShared { return nil }
  }

  /// - Returns: nil if the registry cannot be reached. The first try is not repeated, as a peer may have the image.
  func pullUnlessAway(
    _ reference: ImageReference, as name: ImageReference, login: RegistryLogin?,
    progress: @escaping @Sendable (PullProgress) -> Void
  ) async throws -> PreparedImage? {
    do {
      return try await pull(reference, as: name, login: login, awaitsContact: false, progress: progress)
    } catch let error as WarrenError where error.reason == .registryAway {
      var update = PullProgress(message: "retrying: \(error.message)")
      update.isRetry = true
      progress(update)
      return nil
    }
  }

  func wasRefused(_ reference: ImageReference) -> Bool { refused.contains(reference.withoutTag) }

  /// See `SpareOperations`.
  package func pullSpare(_ reference: String, login: RegistryLogin?) async throws -> Bool {
    let reference = try Self.parse(reference)
    if try await pullUnlessAway(reference, as: reference, login: login, progress: { _ in }) != nil {
      try await names.markAsSpare("\(reference)")
      return true
    }
    guard wasRefused(reference) else { return false }
    throw WarrenError(.permissionDenied, "the registry refused \(reference), and cannot be reached now.")
  }

  /// See `SpareOperations`. The content gets no `ContentOrigin`, because no registry has sent it to this node.
  package func loadSpare(_ archive: AsyncThrowingStream<[UInt8], any Error>, isPulled: Bool) async throws {
    let loader = ImageLoader(installer: try await installer(), source: isPulled ? .registry : .archive, isSpare: true)
    let names = try await loader.load(archive)
    logger.info("image.loaded", metadata: ["images": .array(names.map { .string($0) })])
  }

  /// The image's digest; nil unless this node loaded the image from an archive.
  package func loadedDigest(of reference: String) async throws -> String? {
    try await loadedEntry(try Self.parse(reference)).map { "\($0.target.digest)" }
  }

  func loadedEntry(_ reference: ImageReference) async throws -> ImageNames.Entry? {
    guard let entry = try await names.entry("\(reference)"), try await !names.isPulled(entry) else { return nil }
    return entry
  }

  /// Streams the image as an OCI layout archive. Throws `notFound` unless this node loaded it from an archive.
  package func export(_ reference: String) async throws -> AsyncThrowingStream<[UInt8], any Error> {
    guard let entry = try await loadedEntry(try Self.parse(reference)) else {
      throw WarrenError(.notFound, "no image \(reference) was loaded on this node")
    }
    return try await archive(of: entry)
  }

  /// See `SpareOperations`. The repository has to match, or knowing a digest would give access to another's image.
  package func exportPulled(_ reference: String) async throws -> AsyncThrowingStream<[UInt8], any Error> {
    let reference = try Self.parse(reference)
    for var entry in try await names.all() where entry.target.digest == reference.digest {
      guard (try? ImageReference(entry.name))?.name == reference.name, try await names.isPulled(entry) else { continue }
      entry.name = "\(reference)"
      return try await archive(of: entry)
    }
    throw WarrenError(.notFound, "no image \(reference) was pulled on this node")
  }

  private func archive(of entry: ImageNames.Entry) async throws -> AsyncThrowingStream<[UInt8], any Error> {
    let installer = try await installer()
    let parts = try await installer.parts(of: entry.target, name: entry.name)
    var indexes: [(Digest, Int64)] = []
    for index in parts.indexes { indexes.append((index, try await installer.content.size(of: index) ?? 0)) }
    let export = try ImageExport(entry, parts, indexes: indexes, client: client)
    return AsyncThrowingStream { try await export.next() }
  }
}

extension ImageReference {
  var withoutTag: String { "\(name)@\(digest?.description ?? "")" }
}
