package import ClusterModel
import ClusterSecurity
package import ClusterStore
package import ManagerCore
import NIOConcurrencyHelpers

/// Unseals a receiver's URL and makes one request, within a deadline.
package struct AlertSender: Sendable {
  private static let deadline = Duration.seconds(15)

  let sealer: SecretSealer
  let transport: any AlertTransport
  let clock: any Clock<Duration>
  /// The receivers that have accepted a test alert since `AlertLoop` last read this set. A successful test ends the
  /// receiver's retry back-off.
  let tested = NIOLockedValueBox<Set<AlertReceiver.ID>>([])

  package init(sealer: SecretSealer, transport: any AlertTransport, clock: any Clock<Duration> = .continuous) {
    self.sealer = sealer
    self.transport = transport
    self.clock = clock
  }

  /// - Returns: the notices that fitted into the request.
  func send(
    _ notices: [AlertNotice], to receiver: AlertReceiver, in view: StoreView
  ) async throws(DeliveryError) -> [AlertNotice] {
    guard let opened = try? sealer.keys().open(receiver.sealedURL, for: .alertURL(receiver.id)) else {
      throw DeliveryError("the leader's sealing keys do not open its URL")
    }
    do {
      let url = try AlertURL(String(decoding: opened, as: UTF8.self))
      let cluster = view.cluster?.id.rawValue ?? ""
      let links = view.cluster?.dashboard.map { DashboardLinks($0, nodes: view.nodes) }
      let message = try AlertMessage(notices, for: receiver, cluster: cluster, dashboard: links)
      try await withDeadline(Self.deadline, clock: clock) { try await transport.send(message, to: url) }
      return message.notices
    } catch is DeadlineExceeded {
      throw DeliveryError("the server did not answer within \(DurationText.format(Self.deadline))")
    } catch {
      throw error as? DeliveryError ?? DeliveryError("the request failed")
    }
  }

  /// Checks that the URL's server answers. Returns the reason for a failure, or nil on success.
  package func probe(_ url: String) async -> String? {
    do {
      try await withDeadline(.seconds(5), clock: clock) { try await transport.probe(try AlertURL(url)) }
      return nil
    } catch {
      return (error as? DeliveryError)?.reason ?? "the server did not answer within 5s"
    }
  }

  /// Sends a test alert. A failure is thrown as `failedPrecondition`, so that the client does not retry.
  package func test(_ receiver: AlertReceiver, in view: StoreView, now: Timestamp) async throws(WarrenError) {
    let condition = Condition(
      "test", .warning, .alert(receiver.name), since: now, summary: "this is a test of Warren's alerts",
      nextStep: "nothing to do")
    do { _ = try await send([AlertNotice(condition)], to: receiver, in: view) } catch {
      throw WarrenError(
        .failedPrecondition,
        "alert \(receiver.name) was not delivered to \(receiver.redactedURL); \(error.reason); "
          + "check the URL, its --format, and that the managers can reach it")
    }
    tested.withLockedValue { _ = $0.insert(receiver.id) }
  }
}
