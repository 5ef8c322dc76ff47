import ClusterModel
import Foundation
import Glibc
import ImageArchives
import NIOCore
import OCI
import TestKit
import Testing
import WorkerTestKit

@testable import Containerd

/// Writes the test's own bytes into a real containerd. See `ImageStoreFixture` and `TemporaryRegistry` for
/// requirements.
@Suite struct ContentSinkTests {
  private static func sink(_ layer: [UInt8], _ client: ContainerdClient, _ turns: DownloadTurns) throws -> ContentSink {
    let descriptor = Descriptor(mediaType: MediaType.ociLayer, digest: Digest(of: layer), size: Int64(layer.count))
    return ContentSink(
      content: ContentStore(client: client), descriptor: descriptor, reference: try ImageReference("other"),
      ref: Ingest.reference(for: descriptor), turns: turns
    ) { false }
  }

  /// With this cause, a task waits for containerd instead of failing.
  @Test func aDownloadFailsWithContainerdUnreachableIfContainerdDies() async throws {
    try await TemporaryContainerd.with { box in
      let error = await #expect(throws: WarrenError.self) {
        try await Self.sink([1], box.client, DownloadTurns()).append { _, _ in
          try box.killDaemon()
          // The end of the stream cancels a download that waits for its registry.
          let (never, keep) = AsyncStream<Void>.makeStream()
          for await _ in never {}
          withExtendedLifetime(keep) {}
          throw CancellationError()
        }
      }
      #expect(error?.cause is ContainerdUnreachable)
    }
  }

  /// Mounts a small tmpfs where containerd has its content.
  @Test func aPullThatFillsTheDiskDoesNotDiscardOtherDownloads() async throws {
    let image = try TestImage.busybox(name: "full", extra: ["etc/large": String(repeating: "x", count: 8 << 20)])
    try await TemporaryRegistry.with { registry in
      try registry.storage.put(image, repository: "full", tag: "v1")
      let reference = try ImageReference("\(registry.address)/full:v1")
      try await TemporaryContainerd.with { box in
        let content = box.directory + "/root/io.containerd.content.v1.content"
        try FileManager.default.createDirectory(atPath: content, withIntermediateDirectories: true)
        try #require(mount("tmpfs", content, "tmpfs", 0, "size=8m") == 0, "run the tests as root")
        try FileManager.default.createDirectory(atPath: content + "/ingest", withIntermediateDirectories: false)

        let turns = DownloadTurns()
        let (begun, begin) = AsyncStream<Void>.makeStream()
        let (rest, send) = AsyncStream<Void>.makeStream()
        let other = Task {
          try await Self.sink(image.layers[0], box.client, turns).append { _, write in
            begin.yield()
            for await _ in rest { break }
            try await write(ByteBuffer(bytes: image.layers[0]))
          }
        }
        for await _ in begun { break }
        let installer = ImageInstaller(
          client: box.client, leases: Leases(client: box.client, owner: ""), platform: .current,
          snapshotter: "overlayfs")
        let puller = ImagePuller(
          installer: installer, registry: RegistryConfiguration(hostDirectories: []), turns: turns, cache: .init())
        let error = await #expect(throws: WarrenError.self) {
          try await puller.pull(reference, as: "\(reference)", meter: PullMeter { _ in })
        }
        #expect(error?.message.contains("no space left") == true, "\(error?.message ?? "")")
        send.yield()
        try await other.value
      }
    }
  }
}
