import AsyncAlgorithms
import ClusterModel
import HTTPTypes
import HummingbirdCore
import NIOCore

/// Serves the `feeds/NAME` and `actions/NAME` URLs. `LocalRoutes` or `LoginRoutes` has already authenticated the user.
struct PageRoutes: Sendable {
  /// The interval between heartbeats. `server.js` takes 25 s of silence for a lost server.
  private static let heartbeatInterval = Duration.seconds(10)

  let backend: any DashboardBackend
  let caller: DashboardCaller

  func respond(to request: HTTPRequest, path: [Substring]) async -> Response {
    let query = URI(request.path ?? "").queryParameters
    func parameter(_ name: Substring) -> String? { query[name].flatMap { $0.isEmpty ? nil : String($0) } }
    guard path.count == 2 else { return .notFound }
    if path[0] == "actions" {
      guard request.method == .post else { return .text(.methodNotAllowed, "An action needs POST.") }
      let action = DashboardAction(rawValue: String(path[1]))
      let waits = request.headerFields[.accept] == "text/event-stream"
      return await perform(
        action, on: parameter("name"), value: parameter("value").flatMap { UInt32($0) }, waits: waits)
    }
    guard path[0] == "feeds", let feed = DashboardFeed(path[1], parameter: parameter)
    else { return .notFound }
    guard request.method == .get else { return .text(.methodNotAllowed, "A feed needs GET.") }
    return stream { send in
      if let settings = try? caller.json() { await send("caller", settings) }
      await backend.follow(feed, as: caller, send: send)
    }
  }

  /// - Parameter waits: whether to stream the progress and the outcome of the work that the action begins.
  private func perform(_ action: DashboardAction?, on target: String?, value: UInt32?, waits: Bool) async -> Response {
    guard let action, let target, value != nil || !action.needsValue else {
      return .text(.badRequest, "Unknown action, or its name or number is missing.")
    }
    do {
      let receipt = try await backend.perform(action, on: target, value: value ?? 0)
      guard let work = receipt.work, waits || !work.hasBegun else {
        return receipt.notes.isEmpty ? Response(status: .noContent) : .text(.ok, receipt.notes.joined(separator: "\n"))
      }
      let notes = try receipt.notes.json()
      return stream { send in
        await send("notes", notes)
        await backend.report(work, send: send)
      }
    } catch { return .failure(error) }
  }

  /// Streams server-sent events: https://html.spec.whatwg.org/multipage/server-sent-events.html
  private func stream(_ produce: @escaping @Sendable (@escaping DashboardBackend.Send) async -> Void) -> Response {
    let body = ResponseBody { writer in
      // The channel is unbuffered, so a slow browser applies backpressure to `produce`.
      let events = AsyncChannel<String>()
      try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask {
          await produce { event, json in
            await events.send("event: \(event)\ndata: \(json)\n\n")
            if event == FeedParts.logout { events.finish() }
          }
          events.finish()
        }
        group.addTask {
          while (try? await Task.sleep(for: Self.heartbeatInterval)) != nil { await events.send(":\n\n") }
        }
        for await event in events { try await writer.write(ByteBuffer(string: event)) }
        group.cancelAll()
      }
      try await writer.finish(nil)
    }
    var headers: HTTPFields = [.contentType: "text/event-stream"]
    // Without this header nginx holds the events back until its buffer is full.
    if let buffering = HTTPField.Name("X-Accel-Buffering") { headers[buffering] = "no" }
    return Response(status: .ok, headers: headers, body: body)
  }
}
