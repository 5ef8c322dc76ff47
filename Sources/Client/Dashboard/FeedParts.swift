import ClusterModel
import GRPCCore
import WarrenAPI
import WarrenProto

/// Keeps a browser up to date with the named parts of a feed, such as `volumes`. A part is resent in full whenever it
/// changes. If a part cannot be read, the browser gets a `failure` event instead.
struct FeedParts: Sendable {
  /// The event that tells the browser that its login was revoked or has expired. It ends the feed.
  static let logout = "logout"

  let client: WarrenClient
  let caller: DashboardCaller
  let send: DashboardBackend.Send

  /// Sends the result of `read` whenever it changes, until cancelled. Calls `read` at each interval, and after each
  /// event of `kinds` (empty means any kind).
  /// - Parameter method: the RPC that `read` needs. Users who may not call it get nothing, to spare the audit log.
  func follow(
    _ name: String, needing method: String? = nil, watching kinds: [Warren_V1_ObjectKind]? = nil,
    every interval: Duration, _ read: () async throws -> String
  ) async {
    if let method, !caller.may(method) { return }
    let (wakeUps, wake) = AsyncStream.makeWakeUps()
    await withDiscardingTaskGroup { group in
      group.addTask { repeat { wake.yield() } while (try? await Task.sleep(for: interval)) != nil }
      if let kinds {
        group.addTask { await StaleReads.allowed { for await _ in client.changes(kinds: kinds) { wake.yield() } } }
      }
      var sent = ""
      var hasSent = false
      for await _ in wakeUps {
        let start = ContinuousClock.now
        do {
          let json = try await read()
          if json != sent { await send(name, json) }
          sent = json
        } catch let error as WarrenError where error.code == .permissionDenied {
          // Stop: a retry would fail too, and every denied call adds a record to the audit log.
          await fail(name, error)
          return group.cancelAll()
        } catch {
          // If the first read fails, as it does without a quorum, show this manager's possibly stale state.
          if !hasSent, let json = try? await StaleReads.allowed({ try await read() }) { await send(name, json) }
          await fail(name, error)
          sent = ""
          wake.yield()
        }
        hasSent = true
        // Pause about as long as the read took, so that a busy cluster is not read continuously.
        try? await Task.sleep(for: sent.isEmpty ? .seconds(1) : max(.milliseconds(200), min(.seconds(2), .now - start)))
      }
    }
  }

  func fail(_ part: String, _ error: any Error) async {
    let isLogout = (error as? WarrenError)?.code == .unauthenticated
    let failure = FailureEvent(part: part, message: WarrenError.message(of: error))
    if let json = try? failure.json() { await send(isLogout ? Self.logout : "failure", json) }
  }
}
