package import ClusterModel
package import ClusterStore
import NIOConcurrencyHelpers
import NodeMembership
import ServiceLifecycle

/// Sends the list of managers to every worker session whenever it changes. All sessions share one store watch.
package final class ManagerListFeed: Service {
  private struct State {
    var list: [ManagerAddress]
    var readers: [UInt64: AsyncStream<[ManagerAddress]>.Continuation] = [:]
    var lastReader: UInt64 = 0
  }

  private let store: ClusterStore
  private let state: NIOLockedValueBox<State>

  package init(store: ClusterStore) {
    self.store = store
    state = NIOLockedValueBox(State(list: store.view.managerAddresses))
  }

  /// Calls `send` with the current list, and again after each change, until the task is cancelled.
  func follow(_ send: ([ManagerAddress]) async throws -> Void) async rethrows {
    let (stream, continuation) = AsyncStream<[ManagerAddress]>.makeStream(bufferingPolicy: .bufferingNewest(1))
    let reader = state.withLockedValue { state in
      state.lastReader += 1
      state.readers[state.lastReader] = continuation
      continuation.yield(state.list)
      return state.lastReader
    }
    // Unregistering in `onTermination` could deadlock: cancellation calls it with the task's lock held, and `tell`
    // takes the task's lock while holding the `state` lock.
    defer { state.withLockedValue { $0.readers[reader] = nil } }
    for await list in stream { try await send(list) }
  }

  /// Follows the store until it closes or the task is cancelled.
  package func run() async throws {
    await cancelWhenGracefulShutdown { await self.store.follow([.node]) { self.tell($0.managerAddresses) } }
  }

  func tell(_ list: [ManagerAddress]) {
    state.withLockedValue { state in
      if state.list == list { return }
      state.list = list
      for reader in state.readers.values { reader.yield(list) }
    }
  }
}

extension StoreView {
  /// The managers that a worker can dial. A manager that is down gets weight 0, so that workers dial it last.
  package var managerAddresses: [ManagerAddress] {
    nodes.filter { $0.isLastingManager && !$0.apiAddress.isEmpty }.sorted { $0.id < $1.id }.map {
      ManagerAddress(node: $0.id, address: $0.apiAddress, weight: $0.state == .down ? 0 : 1)
    }
  }
}
