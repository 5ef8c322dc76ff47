import ClusterModel
import FoundationEssentials
import OCI

/// Asks a registry which image a tag points to on this node's platform, without pulling it.
struct TagLookup: Sendable {
  /// The fields of an index or a manifest that identify an image.
  private struct Document: Decodable {
    var manifests: [Descriptor]?
    var config: Descriptor?
  }

  /// The image that a digest resolves to on this node's platform.
  private struct Image {
    var manifest: Digest
    /// Nil until the manifest has been read.
    var config: Descriptor?
  }

  /// The maximum number of newer major versions to examine. Each costs requests against the registry's rate limit.
  private static let mostMajors = 4
  /// A tag with a higher version is skipped if its image was built more than this many months before the running image.
  /// Some tolerance is needed, because maintained versions are rebuilt at different times.
  private static let toleratedMonths = 3

  let reference: ImageReference
  let manifests: ManifestSource
  let installer: ImageInstaller

  private var client: RegistryClient { manifests.client }

  func answer(_ query: TagQuery) async throws -> TagAnswer {
    let digest = if let pinned = reference.digest { pinned } else { try await manifests.digest(of: reference) }
    var answer = TagAnswer()
    answer.digest = digest.description
    if answer.digest != query.comparedDigest {
      answer.outdatedDigests = try await differing(query.runningDigests, from: digest)
    }
    if !query.originDigests.isEmpty {
      answer.isOrigin = answer.outdatedDigests.isEmpty ? true : try await hasAny(of: query.originDigests)
      guard answer.isOrigin else { return answer }
    }
    guard !query.skipsTags, let version = reference.tag.flatMap(VersionTag.init) else { return answer }
    do {
      return try await withDeadline(TagQuery.listTimeout) { [answer] in
        try await adding(successorsOf: version, to: answer, query)
      }
    } catch is DeadlineExceeded {
      answer.tagProblem = "the registry did not list its tags within \(DurationText.format(TagQuery.listTimeout))"
    } catch let error as WarrenError {
      answer.tagProblem = error.message
    }
    return answer
  }

  /// Returns the `digests` that name a different image than `digest` does. Images are compared by their configuration,
  /// because the index changes whenever any platform is rebuilt, and `docker save` rewrites the manifest.
  private func differing(_ digests: [String], from digest: Digest) async throws -> [String] {
    let others = digests.filter { $0 != digest.description }
    if others.isEmpty { return [] }
    var current = try await image(of: digest)
    var differing: [String] = []
    for other in others {
      // A registry may delete an image that has lost its tag.
      let old = try await unlessMissing { try await image(of: try Digest(other)) }
      if old?.manifest == current.manifest { continue }
      if let old, let config = try await unlessMissing({ try await config(of: old) }) {
        current.config = try await unlessMissing { [current] in try await self.config(of: current) }
        if config.digest == current.config?.digest { continue }
      }
      differing.append(other)
    }
    return differing
  }

  private func hasAny(of digests: [String]) async throws -> Bool {
    for digest in digests.compactMap({ try? Digest($0) }) {
      if try await unlessMissing({ try await manifests.digest(of: reference.pinned(to: digest)) }) != nil {
        return true
      }
    }
    return false
  }

  private func adding(successorsOf version: VersionTag, to answer: TagAnswer, _ query: TagQuery) async throws
    -> TagAnswer
  {
    guard let newer = version.successors(among: try await client.tags(of: reference)) else { return answer }
    let running = try? await monthBuilt(try Digest(query.runningDigests.first ?? answer.digest))
    // Skip tags whose image is much older than the running image. After a repository changes its version numbering, old
    // images may have higher numbers than new ones.
    func first(of candidates: some Sequence<VersionTag>) async -> String {
      for tag in candidates.map(\.text) {
        guard let running, !query.comparedTags.contains(tag),
          let built = try? await monthBuilt(manifests.digest(of: ImageReference("\(reference.name):\(tag)"))),
          built < running - Self.toleratedMonths
        else { return tag }
      }
      return ""
    }
    var answer = answer
    answer.hasComparedTags = true
    answer.newerTag = await first(of: newer.filter(version.hasMajor))
    answer.newerMajorTag = await first(of: newer.filter { !version.hasMajor(of: $0) }.prefix(Self.mostMajors))
    return answer
  }

  /// The build date, in months since year 0. Nil if it is missing or fake: reproducible builds use 1970 or 1980.
  private func monthBuilt(_ digest: Digest) async throws -> Int? {
    let descriptor = try await config(of: try await image(of: digest))
    let config: ImageConfig
    if try await installer.content.size(of: descriptor.digest) != nil {
      config = try await installer.content.decode(ImageConfig.self, descriptor.digest)
    } else {
      let bytes = try await client.configuration(descriptor, of: reference)
      config = try JSONDecoder().decode(ImageConfig.self, from: Data(bytes))
    }
    let fields = config.created?.prefix(7).split(separator: "-").compactMap { Int($0) } ?? []
    return fields.count == 2 && fields[0] > 2000 ? fields[0] * 12 + fields[1] : nil
  }

  /// - Throws: with the cause `PlatformMismatch` if the image does not exist for this node's platform.
  func checkPlatform() async throws {
    let document = try await manifests.resolve(reference)
    if MediaType.isIndex(document.descriptor.mediaType) {
      _ = try installer.choose(from: JSONDecoder().decode(Index.self, from: Data(document.bytes)), name: "\(reference)")
      return
    }
    let manifest = try JSONDecoder().decode(Manifest.self, from: Data(document.bytes))
    let config = try await client.configuration(manifest.config, of: reference)
    try installer.check(JSONDecoder().decode(ImageConfig.self, from: Data(config)), name: "\(reference)")
  }

  private func image(of digest: Digest) async throws -> Image {
    let document = try await document(digest)
    guard let manifests = document.manifests else { return Image(manifest: digest, config: document.config) }
    return Image(manifest: try installer.choose(from: Index(manifests: manifests), name: "\(reference)").digest)
  }

  private func config(of image: Image) async throws -> Descriptor {
    if let config = image.config { return config }
    if let config = try await document(image.manifest).config { return config }
    throw WarrenError(.notFound, "manifest \(image.manifest) of \(reference) names no configuration; push it again")
  }

  private func document(_ digest: Digest) async throws -> Document {
    // The running image may have come from Docker, with a manifest that no registry has.
    let stored = try await manifests.stored(digest, of: reference)
    let found = if let stored { stored } else { try await manifests.document(digest, of: reference) }
    return (try? JSONDecoder().decode(Document.self, from: Data(found.bytes))) ?? Document()
  }
}
