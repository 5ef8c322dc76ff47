extension ClusterStore {
  /// Calls `body` with the current view, and again after each change that matches `filter`. Changes that arrive
  /// together cause one call, which suits a level-triggered reader. Returns when the task is cancelled.
  package func follow(_ filter: StoreFilter, _ body: (StoreView) async -> Void) async {
    _ = await until(filter) { view in
      await body(view)
      return false
    }
  }

  /// Calls `isSo` whenever `follow` would call its body, until `isSo` returns true.
  /// - Returns: false if the task was cancelled first.
  package func until(_ filter: StoreFilter, _ isSo: (StoreView) async -> Bool) async -> Bool {
    while !Task.isCancelled {
      let (view, changes) = watch(filter)
      if await isSo(consume view) { return true }
      // An error means that the watch fell behind or a snapshot replaced the state, so start over with a new watch.
      while let events = try? await changes.nextBatch() {
        if events.isEmpty { return false }
        if await isSo(self.view) { return true }
      }
    }
    return false
  }
}
