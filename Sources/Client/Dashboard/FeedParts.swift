import ClusterModel
import GRPCCore
import WarrenAPI
import WarrenProto

/// Keeps the parts of one feed up to date. A part is sent in full whenever it has changed. If a part cannot be read, a
/// `failure` event is sent instead.
struct FeedParts: Sendable {
  /// The event that ends a feed, because its context was revoked or has expired.
  static let logout = "logout"

  let client: WarrenClient
  let caller: DashboardCaller
  let send: DashboardBackend.Send

  /// Sends a part until cancelled, rereading it at intervals and after each event of these kinds (empty means all).
  /// - Parameter method: an RPC that only some roles may call. The part is left out for other roles, whose denied calls
  ///   would fill the audit log.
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
        } catch let error as WarrenError where error.code == .permissionDenied || error.reason == .managersTooOld {
          // Another try would fail too, and each refusal is a record in the audit log.
          await fail(name, error)
          return group.cancelAll()
        } catch {
          // A page that is opened while the cluster has no quorum gets this manager's last state.
          if !hasSent, let json = try? await StaleReads.allowed({ try await read() }) { await send(name, json) }
          await fail(name, error)
          sent = ""
          wake.yield()
        }
        hasSent = true
        // Pause between reads, so that reading takes at most half of the time in a busy cluster.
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
