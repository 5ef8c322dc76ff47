/// The interface through which the web dashboard reads and changes the cluster.
package protocol DashboardBackend: Sendable {
  typealias Send = @Sendable (_ event: String, _ json: String) async -> Void

  /// Streams a feed's events to `send` until the task is cancelled. Data that `caller` may not read is omitted.
  func follow(_ feed: DashboardFeed, as caller: DashboardCaller, send: @escaping Send) async
  /// Performs a button's action, and returns the notes that the equivalent command would print.
  func perform(_ action: DashboardAction, on target: String, value: UInt32) async throws -> [String]
  /// Sends the progress and the result of a backup. The backup goes on if this call is cancelled.
  func backUp(stack: String, send: @escaping Send) async
}
