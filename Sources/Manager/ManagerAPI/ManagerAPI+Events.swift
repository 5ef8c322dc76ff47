import ClusterModel
package import GRPCCore
import WarrenAPI
package import WarrenProto

extension ManagerAPI {
  /// Streams past events and then, with `follow`, each new one.
  package func streamEvents(
    request: Warren_V1_StreamEventsRequest, response: RPCWriter<Warren_V1_Event>, context: ServerContext
  ) async throws {
    let kinds = Set(request.kinds)
    let isWanted: @Sendable (Warren_V1_Event) -> Bool = {
      (kinds.isEmpty || kinds.contains($0.kind)) && (!request.notable || $0.isNotable)
    }
    if request.hasSince, let eventLog {
      let query = LogQuery(
        follow: request.follow, since: Timestamp(wire: request.since),
        until: request.hasUntil ? Timestamp(wire: request.until) : nil)
      return try await context.whileConnected {
        try await sendEvents(of: eventLog, query, skipsRoutine: request.notable, where: isWanted, to: response)
      }
    }
    _ = try await currentView()
    try await context.whileConnected {
      let (view, changes) = store.watch()
      try await response.write(contentsOf: (consume view).rememberedEvents.filter(isWanted))
      if !request.follow { return }
      for try await event in changes { try await response.write(contentsOf: event.userEvents.filter(isWanted)) }
      throw Self.stopping
    }
  }

  private func sendEvents(
    of eventLog: EventLog, _ query: LogQuery, skipsRoutine: Bool, where isWanted: (Warren_V1_Event) -> Bool,
    to response: RPCWriter<Warren_V1_Event>
  ) async throws {
    let view = try await currentView()
    try await eventLog.catchUp()
    // Events from before the log's oldest entry are reconstructed from the objects that are still in the store.
    let oldest = try await eventLog.oldestTime() ?? store.now()
    let earlier = view.rememberedEvents.filter { event in
      let time = Timestamp(wire: event.at)
      return time >= query.since ?? .epoch && time < min(oldest, query.until ?? oldest) && isWanted(event)
    }
    try await response.write(contentsOf: earlier)
    for try await event in eventLog.events(query, skipsRoutine: skipsRoutine)
    where isWanted(event) || event.action == EventLog.gapAction {
      try await response.write(event)
    }
  }
}
