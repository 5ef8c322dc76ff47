/// Runs `work`, and reports `reason` if it takes longer than a second. Quick work reports nothing, because each report
/// is a write to the Raft log.
/// - Parameter progress: called with `reason`, and again with an empty string once the work succeeds.
package func reportingDelay<Value>(
  _ reason: String, to progress: @escaping @Sendable (String) -> Void, _ work: () async throws -> Value
) async throws -> Value {
  let report = Task {
    try await Task.sleep(for: .seconds(1))
    progress(reason)
  }
  defer { report.cancel() }
  let value = try await work()
  report.cancel()
  if case .success = await report.result { progress("") }
  return value
}
