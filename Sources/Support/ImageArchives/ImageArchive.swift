import ClusterModel
import FoundationEssentials
package import OCI

/// The table of contents of an image archive, which is either an OCI layout or the output of `docker save`.
///
/// The archive is read once, as a stream, and the caller consumes each blob: a worker stores it in containerd, and the
/// leader only takes its digest (`ArchiveInspector`). `ImageRelay` passes an archive from one node to another.
/// https://github.com/opencontainers/image-spec/blob/main/image-layout.md
package struct ImageArchive: Sendable {
  package struct StoredFile: Hashable, Sendable {
    var digest: Digest
    var size: Int64
    var compression: Decompression?

    package init(digest: Digest, size: Int64, compression: Decompression?) {
      self.digest = digest
      self.size = size
      self.compression = compression
    }
  }

  struct DockerEntry: Decodable, Sendable {
    var Config: String
    var RepoTags: [String]?
    var Layers: [String]
  }

  /// One image to install.
  package struct Image: Sendable {
    package enum Source: Sendable {
      case descriptor(Descriptor)
      case docker(config: StoredFile, layers: [StoredFile])

      /// Returns the manifest's descriptor. `docker save` writes no OCI manifest, so one is built deterministically.
      package func target() throws -> (descriptor: Descriptor, newManifest: [UInt8]?) {
        switch self {
        case .descriptor(let descriptor): return (descriptor, nil)
        case .docker(let config, let layers):
          let manifest = Manifest(
            mediaType: MediaType.ociManifest,
            config: Descriptor(mediaType: MediaType.ociConfig, digest: config.digest, size: config.size),
            layers: layers.map {
              let type = MediaType.ociLayer + ($0.compression?.layerSuffix ?? "")
              return Descriptor(mediaType: type, digest: $0.digest, size: $0.size)
            })
          let encoder = JSONEncoder()
          encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
          let bytes = Array(try encoder.encode(manifest))
          let digest = Digest(of: bytes)
          return (Descriptor(mediaType: MediaType.ociManifest, digest: digest, size: Int64(bytes.count)), bytes)
        }
      }
    }

    package var name: ImageReference
    package var source: Source
  }

  /// The largest index, manifest or configuration that is read into memory, in bytes.
  package static let maximumDocument = 8 << 20
  static let documents: Set<String> = ["index.json", "manifest.json", "oci-layout"]
  static let blobDirectory = "blobs/sha256/"

  /// The contents of the files that `documents` names, by path.
  var texts: [String: [UInt8]] = [:]
  var files: [String: StoredFile] = [:]
  var links: [String: String] = [:]
  /// The layers that the archive leaves out because the node should already have them.
  package var omitted: [Digest] = []

  /// - Parameter store: consumes each file that is not one of `documents`.
  package init(
    reading plain: any AsyncSequence<[UInt8], any Error> & Sendable,
    store: (TarReader.Entry, TarReader) async throws -> StoredFile
  ) async throws {
    let reader = TarReader(plain)
    while let entry = try await reader.next() {
      if entry.kind == .hardLink, let layer = OmittedLayer(link: entry.link) {
        let compression = Decompression(magic: layer.head)
        files[entry.path] = StoredFile(digest: layer.digest, size: layer.size, compression: compression)
        omitted.append(layer.digest)
        continue
      }
      switch entry.kind {
      case .hardLink, .symbolicLink: links[entry.path] = entry.link
      case .file where Self.documents.contains(entry.path):
        texts[entry.path] = try await reader.readAll(limit: Self.maximumDocument)
      case .file where entry.size > 0: files[entry.path] = try await store(entry, reader)
      default: break
      }
    }
  }

  package static func digest(ofBlobAt path: String) -> Digest? {
    path.hasPrefix(blobDirectory) ? try? Digest(hex: String(path.dropFirst(blobDirectory.count))) : nil
  }

  /// - Parameter platform: nil for the images of all platforms.
  /// - Throws: `WarrenError` if there is nothing to load, or something is missing.
  package func images(for platform: Platform?) throws -> [Image] {
    let index = try texts["index.json"].map { try decode(Index.self, $0, "index.json") }
    let entries = try texts["manifest.json"].map { try decode([DockerEntry].self, $0, "manifest.json") }
    guard index != nil || entries != nil else {
      throw TarReader.damaged("it has neither index.json (OCI layout) nor manifest.json (docker save)")
    }
    var images = try index.map { try ociImages($0, platform) } ?? []
    if images.isEmpty { images = try dockerImages(entries ?? []) }
    guard !images.isEmpty else {
      throw WarrenError(
        .invalidArgument,
        "the images in the archive have no names: name them when making it, for example docker save NAME:TAG, or skopeo copy oci:DIR:TAG oci-archive:FILE:NAME:TAG."
      )
    }
    return images
  }

  /// Returns the images of an OCI index. Entries with the same name are one image for several platforms.
  private func ociImages(_ index: Index, _ platform: Platform?) throws -> [Image] {
    var order: [ImageReference] = []
    var byName: [ImageReference: [Descriptor]] = [:]
    for entry in index.manifests {
      guard let name = try Self.name(of: entry) else { continue }
      if byName[name] == nil { order.append(name) }
      byName[name, default: []].append(entry)
    }
    guard let platform else {
      return byName.flatMap { name, entries in entries.map { Image(name: name, source: .descriptor($0)) } }
    }
    return try order.map { name in
      let entries = byName[name] ?? []
      if entries.count == 1 { return Image(name: name, source: .descriptor(entries[0])) }
      do { return Image(name: name, source: .descriptor(try Index(manifests: entries).manifest(for: platform))) } catch
      {
        throw WarrenError(
          .failedPrecondition, "cannot run image \(name) on this node: \(error). Build it for \(platform).")
      }
    }
  }

  /// Returns the image's name from containerd's annotation, or else from the OCI annotation. An OCI annotation that
  /// holds only a tag is ignored.
  static func name(of entry: Descriptor) throws -> ImageReference? {
    let annotations = entry.annotations ?? [:]
    let written =
      annotations["io.containerd.image.name"]
      ?? annotations["org.opencontainers.image.ref.name"].flatMap {
        $0.contains(where: { $0 == ":" || $0 == "/" }) ? $0 : nil
      }
    return try written.map(reference)
  }

  private func dockerImages(_ entries: [DockerEntry]) throws -> [Image] {
    try entries.flatMap { entry in
      let config = try file(entry.Config)
      let layers = try entry.Layers.map(file)
      return try (entry.RepoTags ?? []).map {
        Image(name: try Self.reference($0), source: .docker(config: config, layers: layers))
      }
    }
  }

  /// Looks up a file and follows links, because old versions of Docker write a repeated layer once and link to it.
  private func file(_ path: String) throws -> StoredFile {
    var path = try TarReader.normalize(path)
    for _ in 0..<16 {
      if let file = files[path] { return file }
      guard let next = links[path] else { break }
      path = next
    }
    throw TarReader.damaged("\(path) is missing from it")
  }

  private static func reference(_ text: String) throws -> ImageReference {
    do { return try ImageReference(text) } catch { throw TarReader.damaged("\(error)") }
  }

  private func decode<T: Decodable>(_ type: T.Type, _ bytes: [UInt8], _ name: String) throws -> T {
    do { return try JSONDecoder().decode(type, from: Data(bytes)) } catch {
      throw WarrenError(
        .invalidArgument, "the image archive cannot be read: \(name) in it is not valid. Make the archive again.",
        cause: error)
    }
  }
}
