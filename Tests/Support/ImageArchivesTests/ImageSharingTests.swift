import ClusterModel
import OCI
import TestKit
import Testing

@testable import ImageArchives

@Suite(.timeLimit(.minutes(10))) struct ImageSharingTests {
  private static let name = "docker.io/library/web:1"
  private let image = TestImage(name: Self.name, layers: [[1, 2, 3, 4, 5]], command: ["web"])
  private let other = TestImage(name: Self.name, layers: [[6, 7, 8, 9, 10]], command: ["other"])

  private func inspect(_ archive: [UInt8]) async throws -> [ImageRecord] {
    try await ArchiveInspector.inspect(.pieces(of: archive, size: 101)) { passed in
      let bytes = try await passed.reduce(into: [UInt8]()) { $0 += $1 }
      #expect(bytes == archive)
      return []
    }.records
  }

  private func index(_ target: Descriptor, names: [String] = [Self.name]) -> [UInt8] {
    let entries = names.map { name in
      var entry = target
      entry.annotations = ["io.containerd.image.name": name]
      return entry
    }
    return TestImage.json(Index(manifests: entries))
  }

  private func export(_ index: [UInt8], adding files: [String: [UInt8]] = [:]) -> [UInt8] {
    var tar = TarWriter()
    tar.file("oci-layout", Array("{}".utf8))
    tar.file("index.json", index)
    for blob in image.blobs { tar.file("blobs/sha256/\(blob.digest.hex)", blob.bytes) }
    for (path, bytes) in files { tar.file(path, bytes) }
    return tar.finish()
  }

  private func relay(_ export: [UInt8]) async throws -> [UInt8] {
    let record = try #require(try await inspect(image.dockerArchive()).first)
    let archive = try await ImageRelay.archive(from: .pieces(of: export), of: Self.name, matching: record)
    return try await archive.reduce(into: []) { $0 += $1 }
  }

  /// Inspects an archive as a deployer's is, and expects these blobs to be absent.
  private func approve(_ files: [(digest: Digest, bytes: [UInt8])], absent expected: [Digest]) async throws {
    var tar = TarWriter()
    tar.file("index.json", index(image.descriptor))
    for file in files { tar.file("blobs/sha256/\(file.digest.hex)", file.bytes) }
    _ = try await ArchiveInspector.inspect(
      .pieces(of: tar.finish()), approve: { _, absent in #expect(absent == Set(expected.map(\.description))) }
    ) { passed in
      for try await _ in passed {}
      return []
    }
  }

  @Test func anApprovalLearnsWhichBlobsAnArchiveLeavesToTheNode() async throws {
    try await approve(image.blobs, absent: [])
    for blob in image.blobs {
      try await approve(image.blobs.filter { $0.digest != blob.digest }, absent: [blob.digest])
    }
  }

  @Test func aBlobWithOtherBytesThanItsNameSaysIsNotApproved() async throws {
    let forged = [(digest: image.blobs[0].digest, bytes: other.layers[0])] + image.blobs.dropFirst()
    await #expect(throws: WarrenError.self) { try await approve(forged, absent: []) }
  }

  @Test func ociAndDockerArchivesOfAnImageGiveTheSameManifestDigest() async throws {
    for archive in [image.ociArchive(), image.dockerArchive()] {
      let records = try await inspect(archive)
      #expect(records.map(\.id.rawValue) == [Self.name])
      #expect(records.first?.digests == ["\(image.descriptor.digest)"])
    }
  }

  @Test func everyManifestOfAnImageIndexIsRecorded() async throws {
    let nested = TestImage.json(Index(manifests: [image.descriptor, other.descriptor]))
    let target = Descriptor(mediaType: MediaType.ociIndex, digest: Digest(of: nested), size: Int64(nested.count))
    let records = try await inspect(export(index(target), adding: ["blobs/sha256/\(target.digest.hex)": nested]))
    let expected = [target, image.descriptor, other.descriptor].map(\.digest.description)
    #expect(records.first?.digests == Set(expected))
  }

  @Test func anUnreadableImageArchiveFailsWithoutStallingTheLoad() async {
    await #expect(throws: WarrenError.self) { try await inspect([UInt8](repeating: 7, count: 10_000)) }
  }

  @Test func anExportedImageIsForwardedUnchangedIfItMatchesTheExpectedImage() async throws {
    let relayed = try await inspect(relay(export(index(image.descriptor))))
    let original = try await inspect(image.ociArchive())
    #expect(relayed == original)
  }

  @Test func anExportedImageIsRefusedIfItDiffersFromTheExpectedImage() async {
    let good = index(image.descriptor)
    let large = [UInt8](repeating: 0, count: 9 << 20)
    let exports = [
      ("not the image", export(index(other.descriptor))),
      ("not the image", export(index(image.descriptor, names: ["db:1"]))),
      ("not the image", export(index(image.descriptor, names: [Self.name, "db:1"]))),
      ("not a blob", export(good, adding: ["index.json": index(other.descriptor)])),
      ("not a blob", export(good, adding: ["manifest.json": Array("[]".utf8)])),
      ("too large", export(good, adding: ["blobs/sha256/\(other.descriptor.digest.hex)": large])),
      ("does not begin", other.dockerArchive()),
    ]
    for (reason, bytes) in exports {
      let error = await #expect(throws: WarrenError.self) { try await relay(bytes) }
      #expect(error?.message.contains(reason) == true, "\(reason)")
    }
  }
}
