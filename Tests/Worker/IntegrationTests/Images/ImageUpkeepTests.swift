import ClusterModel
import Containerd
import Foundation
import NIOConcurrencyHelpers
import OCI
import TestKit
import Testing

@Suite struct ImageUpkeepTests {
  @Test func anUpdatedTagIsPulledAgainOnlyOnRefresh() async throws {
    let (old, new) = (try ImageStoreFixture.image("old"), try ImageStoreFixture.image("new"))
    try await TemporaryRegistry.with { registry in
      let tag = "\(registry.address)/app:1"
      try registry.storage.put(old, repository: "app", tag: "1")
      try await ImageStoreFixture.with { store, _ async throws in
        let first = try await store.ensure(tag, refresh: true)
        try registry.storage.put(new, repository: "app", tag: "1")
        #expect(try await store.ensure(tag) == first && first.isPulled)
        #expect(try await store.ensure(tag, refresh: true).digest == "\(new.descriptor.digest)")
        try FileManager.default.removeItem(atPath: registry.storage.root)
        #expect(try await store.ensure(tag, digest: first.digest).digest == first.digest)
        let kept = try await store.ensure(tag, refresh: true)
        #expect(kept.digest == "\(new.descriptor.digest)" && kept.refreshProblem?.contains("404") == true)
      }
    }
  }

  @Test func theLeastRecentlyUsedImageIsRemovedFirst() async throws {
    try await TemporaryRegistry.with { registry in
      let names = ["a", "b", "c"].map { "\(registry.address)/\($0):1" }
      for name in ["a", "b", "c"] {
        try registry.storage.put(try ImageStoreFixture.image(name), repository: name, tag: "1")
      }
      try await ImageStoreFixture.with { store, _ async throws in
        for name in names { _ = try await store.pull(name) }
        await store.noteUse(of: [names[0]])
        await store.noteUse(of: [])
        let looks = NIOLockedValueBox([true])
        try await store.collect(while: { looks.withLockedValue { $0.popLast() ?? false } }, inUse: { [] })
        #expect(try await store.list().map(\.reference) == [names[0], names[2]])
        try await store.collect(while: { true }, inUse: { [names[2]] })
        #expect(try await store.list().map(\.reference) == [names[2]])
      }
    }
  }
}
