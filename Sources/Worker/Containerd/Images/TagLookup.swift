import ClusterModel
import FoundationEssentials
import OCI

/// Asks a registry what a tag has for this node's platform, without pulling it.
struct TagLookup: Sendable {
  let reference: ImageReference
  let client: RegistryClient
  let installer: ImageInstaller

  func answer(_ query: TagQuery) async throws -> TagAnswer {
    let digest = if let pinned = reference.digest { pinned } else { try await client.digest(of: reference) }
    var answer = TagAnswer()
    answer.digest = digest.description
    let others = query.runningDigests.filter { $0 != answer.digest }
    if answer.digest != query.comparedDigest, !others.isEmpty {
      // An index changes whenever the image of any of its platforms is rebuilt.
      let current = try await manifest(of: digest)
      for running in others {
        // A registry may delete an image that has lost its tag.
        let old = try await unlessMissing { try await manifest(of: try Digest(running)) }
        if old != current { answer.outdatedDigests.append(running) }
      }
    }
    guard let version = reference.tag.flatMap(VersionTag.init) else { return answer }
    do {
      let newer = version.successors(among: try await client.tags(of: reference))
      answer.newerTag = newer.sameMajor ?? ""
      answer.newerMajorTag = newer.newMajor ?? ""
    } catch let error as WarrenError {
      answer.tagProblem = error.message
    }
    return answer
  }

  /// - Throws: with the cause `PlatformMismatch` if the image does not exist for this node's platform.
  func checkPlatform() async throws {
    let document = try await client.resolve(reference)
    if MediaType.isIndex(document.descriptor.mediaType) {
      _ = try installer.choose(from: JSONDecoder().decode(Index.self, from: Data(document.bytes)), name: "\(reference)")
      return
    }
    let manifest = try JSONDecoder().decode(Manifest.self, from: Data(document.bytes))
    let config = try await client.configuration(manifest.config, of: reference)
    try installer.check(JSONDecoder().decode(ImageConfig.self, from: Data(config)), name: "\(reference)")
  }

  /// The digest of the manifest that this node would run. The registry is asked only if the node lacks the document.
  private func manifest(of digest: Digest) async throws -> Digest {
    let index: Index?
    if try await installer.content.size(of: digest) != nil {
      index = try? await installer.content.decode(Index.self, digest)
    } else {
      let document = try await client.resolve(reference.pinned(to: digest))
      index = try? JSONDecoder().decode(Index.self, from: Data(document.bytes))
    }
    return try index.map { try installer.choose(from: $0, name: "\(reference)").digest } ?? digest
  }
}
