import ClusterModel
package import GRPCCore
package import WarrenAPI

/// Implements the dashboard's backend with the same API calls that the command line makes.
package struct DashboardCluster: DashboardBackend {
  let call: CallOptions
  let connect: LogSubscription.Connect
  /// Opens a separate connection for each log stream. Over SSH, all streams share one connection instead.
  let connectForLogs: LogSubscription.Connect

  package init(
    call: CallOptions, connect: @escaping LogSubscription.Connect, connectForLogs: @escaping LogSubscription.Connect
  ) {
    self.call = call
    self.connect = connect
    self.connectForLogs = connectForLogs
  }

  package func follow(_ feed: DashboardFeed, as caller: DashboardCaller, send: @escaping Send) async {
    try? await connect { client in
      await DashboardFeeds(cluster: self, parts: FeedParts(client: client, caller: caller, send: send)).follow(feed)
    }
  }

  package func perform(_ action: DashboardAction, on target: String, value: UInt32) async throws -> ActionReceipt {
    var receipt = ActionReceipt()
    try await connect {
      receipt = try await ActionCalls(client: $0, call: call).perform(action, on: target, value: value)
    }
    return receipt
  }

  package func report(_ work: ActionReceipt.Work, send: @escaping Send) async {
    let (events, report) = AsyncStream.makeStream(of: OutcomeEvent.self, bufferingPolicy: .bufferingNewest(1))
    // Use an unstructured task, so that closing the page does not abort the work that this process drives.
    let task = Task {
      do {
        try await connect { client in
          let wait = ActionWork(client: client, call: call) { report.yield(OutcomeEvent(text: $0)) }
          report.yield(try await wait.outcome(of: work))
        }
      } catch { report.yield(OutcomeEvent(text: WarrenError.message(of: error), succeeded: false)) }
      report.finish()
    }
    for await event in events {
      if let json = try? event.json() { await send("outcome", json) }
    }
    if work.hasBegun { task.cancel() }
  }
}
