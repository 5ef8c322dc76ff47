extension Task<Void, Never> {
  /// Starts `work`, and returns a handle that is cheap to keep.
  ///
  /// A finished task holds the memory of its deepest call for as long as a handle exists, which is over half a megabyte
  /// after a container's creation. So the work runs in a child task, which frees that memory when it ends.
  static func releasingMemory(_ work: @escaping @Sendable () async -> Void) -> Self {
    Task { await withDiscardingTaskGroup { $0.addTask(operation: work) } }
  }

  func waitForwardingCancellation() async {
    await withTaskCancellationHandler(operation: { await value }, onCancel: { cancel() })
  }
}
