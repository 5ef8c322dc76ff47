import Foundation
import NIOConcurrencyHelpers
import Testing

@testable import ClusterStore

struct StoreIndexTests {
  /// Readers drop their views of the store on other threads. With the tree's in-place subscript, this test crashes.
  @Test func anIndexCanBeUpdatedWhileAnotherThreadReleasesACopy() {
    // More owners than one node of the tree holds.
    let owners = 200
    let rounds = 20
    var index = StoreIndex<Int, Int>()
    for member in 0..<owners { index.move(nil, from: nil, to: member, as: member) }
    let original = index

    let copy = NIOLockedValueBox<StoreIndex<Int, Int>?>(nil)
    let reader = Thread {
      while !Thread.current.isCancelled { copy.withLockedValue { $0 = nil } }
    }
    reader.start()
    defer { reader.cancel() }
    for _ in 0..<rounds {
      for member in 0..<owners {
        copy.withLockedValue { $0 = index }
        index.move(member, from: member, to: member + owners, as: member)
        copy.withLockedValue { $0 = index }
        index.move(member, from: member + owners, to: member, as: member)
      }
    }
    #expect(index == original)
  }
}
