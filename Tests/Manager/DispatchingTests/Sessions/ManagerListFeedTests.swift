import ClusterModel
import ClusterStore
import Testing

@testable import Dispatching

@Suite struct ManagerListFeedTests {
  /// A demotion ends the node's session and changes the list at the same moment.
  @Test func cancellingASubscriberToTheManagerListDuringAnUpdateDoesNotDeadlock() async throws {
    let feed = ManagerListFeed(store: ClusterStore { .epoch })
    for round in 0..<2000 {
      let (started, signal) = AsyncStream<Never>.makeStream()
      let reader = Task { await feed.follow { _ in signal.finish() } }
      for await _ in started {}
      await withDiscardingTaskGroup { group in
        group.addTask { feed.tell([ManagerAddress(node: "m1", address: "h\(round):8080", weight: 1)]) }
        group.addTask { reader.cancel() }
      }
      await reader.value
    }
  }
}
