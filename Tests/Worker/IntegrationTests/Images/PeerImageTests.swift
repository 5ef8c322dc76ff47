import ClusterModel
import Containerd
import Foundation
import OCI
import TestKit
import Testing

/// Two real containerds pass images to each other, as the leader would make them.
@Suite struct PeerImageTests {
  private func withTwoNodes(_ body: @escaping @Sendable (ImageStore, ImageStore) async throws -> Void) async throws {
    var configuration = RegistryConfiguration(hostDirectories: [])
    configuration.retry.attempts = 1
    try await ImageStoreFixture.with { [configuration] source, _ in
      try await ImageStoreFixture.with(configuration) { target, _ in try await body(source, target) }
    }
  }

  @Test func aPeerStandsInForARegistryThatIsAwayButNotForOneThatRefused() async throws {
    let image = try ImageStoreFixture.image()
    let digest = "\(image.descriptor.digest)"
    try await withTwoNodes { source, target in
      let peer: @Sendable (MissingImage) async throws -> Bool = { missing in
        guard missing.isPulled else { return false }
        try await target.loadSpare(source.exportPulled("\(missing.reference)@\(missing.digest)"), isPulled: true)
        return true
      }
      let address = try await TemporaryRegistry.with { registry in
        for repository in ["kept", "withdrawn"] {
          try registry.storage.put(image, repository: repository, tag: "v1")
          _ = try await source.ensure("\(registry.address)/\(repository):v1")
        }
        try FileManager.default.removeItem(atPath: registry.storage.root)
        let refusal = await #expect(throws: WarrenError.self) {
          try await target.ensure("\(registry.address)/withdrawn:v1", digest: digest, fromPeer: peer)
        }
        #expect(refusal?.code == .notFound)
        return registry.address
      }
      await #expect(throws: WarrenError.self) {
        try await target.ensure("\(address)/withdrawn:v1", digest: digest, fromPeer: peer)
      }
      await #expect(throws: WarrenError.self) {
        try await target.pullSpare("\(address)/withdrawn@\(digest)", login: nil)
      }
      #expect(try await target.pullSpare("\(address)/kept@\(digest)", login: nil) == false)

      let copy = try await target.ensure("\(address)/kept:v1", digest: digest, fromPeer: peer)
      #expect(copy.digest == digest && copy.isPulled)
      #expect(try await target.list().map { "\($0.reference) \($0.isSpare)" } == ["\(address)/kept:v1@\(digest) true"])
      // No tag is resolved from a peer, and a digest alone gives no access.
      await #expect(throws: WarrenError.self) { try await target.ensure("\(address)/kept:v1", fromPeer: peer) }
      let other = await #expect(throws: WarrenError.self) { try await source.exportPulled("\(address)/mine@\(digest)") }
      #expect(other?.code == .notFound)
    }
  }

  @Test func aSpareCopyDoesNotHideANewerImageOfItsName() async throws {
    let name = "warren.test/hello:1"
    let first = try ImageStoreFixture.image(name)
    let second = try TestImage.busybox(name: name, command: ["/bin/sleep", "61"], extra: [:])
    try await withTwoNodes { source, target in
      _ = try await source.load(.pieces(of: first.ociArchive()))
      try await target.loadSpare(source.export(name), isPulled: false)
      #expect(try await target.ensure(name, fromPeer: { _ in true }).digest == "\(first.descriptor.digest)")

      _ = try await source.load(.pieces(of: second.ociArchive()))
      let unconfirmed = await #expect(throws: WarrenError.self) { try await target.ensure(name) }
      #expect(unconfirmed?.code == .unavailable)
      let image = try await target.ensure(
        name,
        fromPeer: { missing in
          #expect(missing.ownDigest == "\(first.descriptor.digest)")
          return try await !target.load(source.export(name)).isEmpty
        })
      #expect(image.digest == "\(second.descriptor.digest)")
      #expect(try await target.list().filter(\.isSpare).map(\.reference) == ["\(name)@\(first.descriptor.digest)"])
    }
  }
}
