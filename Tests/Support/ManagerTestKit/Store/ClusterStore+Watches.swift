@testable import ClusterStore

extension ClusterStore {
  /// Ends every watch, and with it the loops that wait for changes.
  func finishWatches() {
    for watch in state.withLockedValue({ exchange(&$0.watches, with: []) }) { watch.watch?.finish() }
  }
}
