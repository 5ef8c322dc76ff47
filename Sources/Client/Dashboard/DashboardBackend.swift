/// The cluster, as the dashboard reads and changes it.
package protocol DashboardBackend: Sendable {
  typealias Send = @Sendable (_ event: String, _ json: String) async -> Void

  /// Sends the feed's events until it is cancelled. It leaves out the parts that the caller may not read.
  func follow(_ feed: DashboardFeed, as caller: DashboardCaller, send: @escaping Send) async
  /// - Returns: the notes that the command line would print.
  func perform(_ action: DashboardAction, on target: String, value: UInt32) async throws -> [String]
  /// Sends the progress and the result of a backup. The backup goes on if this call is cancelled.
  func backUp(stack: String, send: @escaping Send) async
}
