import ClusterModel
import Containerd
import Foundation
import Glibc
import Logging
import NIOConcurrencyHelpers
import OCI
import TestKit
import Testing
import WorkerTestKit

/// Runs on a real containerd and Debian's docker-registry. See `ImageStoreFixture` and `TemporaryRegistry`.
@Suite struct ImagePullTests {
  @Test func anImageIsPulledWithoutCredentials() async throws {
    let image = try ImageStoreFixture.image()
    try await TemporaryRegistry.with { registry in
      try registry.storage.put(image, repository: "team/hello", tag: "v1")
      let reference = "\(registry.address)/team/hello:v1"
      try await ImageStoreFixture.with { store, client async throws in
        let updates = NIOLockedValueBox<[PullProgress]>([])
        let pulled = try await store.ensure(reference) { update in updates.withLockedValue { $0.append(update) } }
        #expect(
          pulled.reference == reference && pulled.digest == "\(image.descriptor.digest)"
            && pulled.config == image.config)
        #expect(updates.withLockedValue { $0 }.last?.message == "pulled \(reference)")
        let total = Int64(image.layers.reduce(0) { $0 + $1.count })
        #expect(updates.withLockedValue { $0 }.last.map { $0.doneBytes == total && $0.totalBytes == total } == true)
        #expect(try await client.leaseCount() == 0)
        #expect(try await client.unfinished().isEmpty)
        // Once pulled, the image needs no registry.
        try FileManager.default.removeItem(atPath: registry.storage.root)
        #expect(try await store.ensure(reference) == pulled)
        #expect(try await store.list().map(\.reference) == [reference])
      }
    }
  }

  @Test func aFailedPullReportsTheRegistrysError() async throws {
    try await TemporaryRegistry.with { registry in
      try await ImageStoreFixture.with { store, client async throws in
        let error = await #expect(throws: WarrenError.self) {
          try await store.ensure("\(registry.address)/no/such:thing")
        }
        #expect(
          error?.code == .notFound && error?.message.contains("MANIFEST_UNKNOWN") == true, "\(error?.message ?? "")")
        #expect(try await client.leaseCount() == 0)
        let bad = await #expect(throws: WarrenError.self) { try await store.ensure("Bad Name") }
        #expect(bad?.code == .invalidArgument)
      }
    }
  }

  @Test func aPrivateImageIsPulledOnlyWithALogin() async throws {
    let image = try ImageStoreFixture.image()
    let directory = FileManager.default.temporaryDirectory.appending(path: "warren-login-\(UUID())").path
    try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(atPath: directory) }
    try await TemporaryRegistry.with(login: ("bob", "secret")) { registry in
      try registry.storage.put(image, repository: "private/hello", tag: "v1")
      let auth = Data("bob:secret".utf8).base64EncodedString()
      try #"{"auths":{"\#(registry.address)":{"auth":"\#(auth)"}}}"#.write(
        toFile: "\(directory)/config.json", atomically: true, encoding: .utf8)
      let reference = "\(registry.address)/private/hello:v1"
      try await ImageStoreFixture.with { store, _ async throws in
        let error = await #expect(throws: WarrenError.self) { try await store.ensure(reference) }
        #expect(
          error?.code == .unauthenticated && error?.message.contains("UNAUTHORIZED") == true, "\(error?.message ?? "")")
      }
      let configuration = RegistryConfiguration(hostDirectories: [], dockerConfigPath: "\(directory)/config.json")
      try await ImageStoreFixture.with(configuration) { store, _ async throws in
        #expect(try await store.ensure(reference).digest == "\(image.descriptor.digest)")
      }
    }
  }

  @Test func aPullTakesOnlyTheNodesPlatformFromAnIndex() async throws {
    let mine = try ImageStoreFixture.image()
    let other = mine.with { $0.config.platform = Platform(os: "linux", architecture: "s390x") }
    try await TemporaryRegistry.with { registry in
      for image in [mine, other] {
        try registry.storage.put(image, repository: "multi", tag: image.config.platform.architecture)
      }
      let both = try registry.storage.put(index: [other, mine], repository: "multi", tag: "both")
      _ = try registry.storage.put(index: [other], repository: "multi", tag: "foreign")
      try await ImageStoreFixture.with { store, client async throws in
        let pulled = try await store.ensure("\(registry.address)/multi:both")
        #expect(pulled.digest == "\(both)" && pulled.config == mine.config)
        // Two layers, configuration, manifest, index: nothing of the other platform.
        #expect(try await client.contentCount() == 5)
        let error = await #expect(throws: WarrenError.self) {
          try await store.ensure("\(registry.address)/multi:foreign")
        }
        #expect(error?.message.contains("available: linux/s390x") == true, "\(error?.message ?? "")")
      }
    }
  }

  @Test func aSharedPullSurvivesOneCancelledCaller() async throws {
    let image = try ImageStoreFixture.image()
    try await TemporaryRegistry.with { registry in
      try registry.storage.put(image, repository: "shared", tag: "v1")
      let reference = "\(registry.address)/shared:v1"
      try await ImageStoreFixture.with { store, _ async throws in
        let starts = NIOLockedValueBox(0)
        let (started, signal) = AsyncStream<Void>.makeStream()
        let first = Task {
          try await store.pull(reference) { update in
            if update.message.hasPrefix("resolving") { starts.withLockedValue { $0 += 1 } }
            signal.yield()
          }
        }
        for await _ in started { break }
        async let second = store.pull(reference)
        async let third = store.pull(reference)
        first.cancel()
        #expect(try await second == third)
        await #expect(throws: CancellationError.self) { try await first.value }
        #expect(starts.withLockedValue { $0 } == 1)
      }
    }
  }

  @Test func aPullResumesAnUnfinishedDownload() async throws {
    let image = try ImageStoreFixture.image()
    let layer = image.manifest.layers[0]
    try await TemporaryRegistry.with { registry in
      try registry.storage.put(image, repository: "resume", tag: "v1")
      let path = registry.storage.blobPath(layer.digest)
      let whole = try Data(contentsOf: URL(filePath: path))
      // The registry has lost the layer's second half, so the pull fails and keeps the first half.
      try whole.prefix(whole.count / 2).write(to: URL(filePath: path))
      var configuration = RegistryConfiguration(hostDirectories: [])
      configuration.retry.attempts = 2
      configuration.retry.base = .milliseconds(1)
      try await ImageStoreFixture.with(configuration) { store, client async throws in
        let reference = "\(registry.address)/resume:v1"
        await #expect(throws: WarrenError.self) { try await store.ensure(reference) }
        #expect(
          try await client.unfinished()["layer-\(layer.digest) \(registry.address)/resume"] == Int64(whole.count / 2))
        // Now damage the registry's first half, so that only a pull that resumes can succeed.
        var mended = Data(count: whole.count / 2)
        mended.append(whole.suffix(from: whole.count / 2))
        try mended.write(to: URL(filePath: path))
        #expect(try await store.ensure(reference).digest == "\(image.descriptor.digest)")
      }
    }
  }

  @Test func aLayerIsUnpackedWhileTheOneAboveItIsStillMissing() async throws {
    let image = try ImageStoreFixture.image()
    try await TemporaryRegistry.with { registry in
      try registry.storage.put(image, repository: "slow", tag: "v1")
      let upper = URL(filePath: registry.storage.blobPath(image.manifest.layers[1].digest))
      let whole = try Data(contentsOf: upper)
      // With a stored byte, the next attempt would ask for a range, and give up at its refusal.
      try Data().write(to: upper)
      var configuration = RegistryConfiguration(hostDirectories: [])
      configuration.retry.attempts = 100
      configuration.retry.limit = .milliseconds(500)
      try await ImageStoreFixture.with(configuration) { store, client async throws in
        async let pulled = store.pull("\(registry.address)/slow:v1")
        try await withDeadline(.seconds(20)) {
          while try await client.hasSnapshot("\(image.config.diffIDs[0])") == false {
            try await Task.sleep(for: .milliseconds(50))
          }
        }
        try whole.write(to: upper, options: .atomic)
        #expect(try await pulled.digest == "\(image.descriptor.digest)")
      }
    }
  }

  /// The calls that containerd gets while `body` runs.
  private static func calls(_ body: @escaping @Sendable (ImageStore) async throws -> Void) async throws -> [String] {
    let calls = NIOLockedValueBox<[String]>([])
    let log = EventLog { event in
      if let action = event.metadata?["action"], "\(event.message)" == "containerd.call" {
        calls.withLockedValue { $0.append("\(action)") }
      }
    }
    try await TemporaryContainerd.with { box in
      try await TemporaryContainerd.join(box.place, logger: Logger(label: "test") { _ in log }) { watched in
        try await body(watched.images)
      }
    }
    return calls.withLockedValue { $0 }
  }

  /// A second stream would be slow, because containerd first rereads what it already has.
  @Test func aPullWritesEachLayerOnOneStream() async throws {
    let image = try ImageStoreFixture.image()
    try await TemporaryRegistry.with { registry in
      try registry.storage.put(image, repository: "once", tag: "v1")
      let calls = try await Self.calls { images in _ = try await images.ensure("\(registry.address)/once:v1") }
      for layer in image.manifest.layers {
        #expect(calls.count { $0.hasPrefix("write content layer-\(layer.digest)") } == 1)
      }
    }
  }

  @Test func aLayerThatTwoImagesShareIsDownloadedOnce() async throws {
    let one = try TestImage.busybox(name: "one", extra: ["etc/large": String(repeating: "x", count: 32 << 20)])
    let two = TestImage(name: "two", layers: [one.layers[1]], command: ["true"])
    try await TemporaryRegistry.with { registry in
      for image in [one, two] { try registry.storage.put(image, repository: image.name, tag: "v1") }
      let calls = try await Self.calls { images in
        async let first = images.ensure("\(registry.address)/one:v1")
        async let second = images.ensure("\(registry.address)/two:v1")
        _ = try await (first, second)
      }
      #expect(calls.count { $0.hasPrefix("write content layer-\(two.manifest.layers[0].digest)") } == 1)
    }
  }

  @Test func anotherRegistryGetsNoStoredContentForADigestOrADiffID() async throws {
    let secret = try ImageStoreFixture.image()
    let sameDiffIDs = secret.with { $0.layers[1] = secret.layers[0] }
    try await TemporaryRegistry.with { registry in
      try registry.storage.put(sameDiffIDs, repository: "forged", tag: "v1")
      try registry.storage.put(secret, repository: "named", tag: "v1")
      let layer = URL(filePath: registry.storage.blobPath(secret.manifest.layers[1].digest))
      try Data(count: secret.layers[1].count).write(to: layer)
      try await ImageStoreFixture.with { store, _ async throws in
        _ = try await store.load(.pieces(of: secret.ociArchive()))
        for name in ["forged:v1", "named@\(secret.descriptor.digest)"] {
          let error = await #expect(throws: WarrenError.self) { try await store.ensure("\(registry.address)/\(name)") }
          #expect(error?.code == .dataLoss, "\(error?.message ?? "")")
        }
        #expect(try await store.list().map(\.reference) == [secret.name])
        // With the bytes, the registry has proved that it has the image.
        try Data(secret.layers[1]).write(to: layer)
        #expect(try await store.ensure("\(registry.address)/named:v1").digest == "\(secret.descriptor.digest)")
      }
    }
  }

  /// Mounts a small tmpfs where containerd has its content.
  @Test func aPullOntoAFullDiskLeavesNoPartialLayers() async throws {
    let image = try TestImage.busybox(name: "full", extra: ["etc/large": String(repeating: "x", count: 3 << 20)])
    try await TemporaryRegistry.with { registry in
      try registry.storage.put(image, repository: "full", tag: "v1")
      try await TemporaryContainerd.with { box in
        let content = box.directory + "/root/io.containerd.content.v1.content"
        try FileManager.default.createDirectory(atPath: content, withIntermediateDirectories: true)
        try #require(mount("tmpfs", content, "tmpfs", 0, "size=3m") == 0, "run the tests as root")
        try FileManager.default.createDirectory(atPath: content + "/ingest", withIntermediateDirectories: false)
        let error = await #expect(throws: WarrenError.self) {
          try await box.images.ensure("\(registry.address)/full:v1")
        }
        #expect(error?.message.contains("no space left") == true, "\(error?.message ?? "")")
        #expect(try await box.client.unfinished().values.allSatisfy { $0 == 0 })
      }
    }
  }

  @Test func aPullRefusesADamagedLayer() async throws {
    let image = try ImageStoreFixture.image()
    try await TemporaryRegistry.with { registry in
      try registry.storage.put(image, repository: "bad", tag: "v1")
      let path = registry.storage.blobPath(image.manifest.layers[0].digest)
      var bytes = try Data(contentsOf: URL(filePath: path))
      bytes[5000] ^= 1
      try bytes.write(to: URL(filePath: path))
      try await ImageStoreFixture.with { store, client async throws in
        let error = await #expect(throws: WarrenError.self) { try await store.ensure("\(registry.address)/bad:v1") }
        #expect(error?.code == .dataLoss, "\(error?.message ?? "")")
        #expect(try await client.unfinished().isEmpty)
        #expect(try await store.list().isEmpty)
        // However often it is retried, one lease keeps the sound blobs. A node that is short of space drops it.
        await #expect(throws: WarrenError.self) { try await store.ensure("\(registry.address)/bad:v1") }
        try await store.removeLeftovers()
        #expect(try await client.leaseCount() == 1)
        try await store.collect(while: { true }, inUse: { [] })
        #expect(try await client.leaseCount() == 0)
        #expect(try await client.contentCount() == 0)
      }
    }
  }
}
