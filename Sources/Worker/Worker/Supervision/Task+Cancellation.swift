extension Task<Void, Never> {
  func waitForwardingCancellation() async {
    await withTaskCancellationHandler(operation: { await value }, onCancel: { cancel() })
  }
}
