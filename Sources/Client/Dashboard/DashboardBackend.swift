/// The interface through which the web dashboard reads and changes the cluster.
package protocol DashboardBackend: Sendable {
  typealias Send = @Sendable (_ event: String, _ json: String) async -> Void

  /// Streams a feed's events to `send` until the task is cancelled. Data that `caller` may not read is omitted.
  func follow(_ feed: DashboardFeed, as caller: DashboardCaller, send: @escaping Send) async
  func perform(_ action: DashboardAction, on target: String, value: UInt32) async throws -> ActionReceipt
  /// Sends the progress and the outcome of an action's work. The work goes on if this call is cancelled.
  func report(_ work: ActionReceipt.Work, send: @escaping Send) async
}
