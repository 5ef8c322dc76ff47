import ClusterModel
import Lego

/// Rate limits and retry backoff for certificate orders. Let's Encrypt's limits are applied to every ACME server.
enum OrderLimits {
  private static let hour = Duration.seconds(3600)
  private static let accountWindow = hour * 3

  /// The earliest time at which an order for these names stays within all rate limits.
  static func earliest(for names: [String], at server: String, after orders: [ACMEAccount.Order]) -> Timestamp {
    func opening(of orders: [ACMEAccount.Order], limit: Int, window: (ACMEAccount.Order) -> Duration) -> Timestamp {
      orders.count < limit ? .epoch : orders.map { $0.startedAt + window($0) }.sorted(by: >)[limit - 1]
    }
    let orders = orders.filter { $0.server == server }
    let duplicates = orders.filter { $0.lifetime != nil && $0.names == names.sorted() }
    var earliest = opening(of: orders, limit: 300) { _ in accountWindow }
    earliest = max(earliest, opening(of: duplicates, limit: 5, window: duplicateWindow))
    for name in names {
      let failed = orders.filter { $0.lifetime == nil && $0.names.contains(name) }
      earliest = max(earliest, opening(of: failed, limit: 5) { _ in hour })
    }
    return earliest
  }

  static func stillCounts(_ order: ACMEAccount.Order, at now: Timestamp) -> Bool {
    now < order.startedAt + max(accountWindow, duplicateWindow(order))
  }

  /// The time window of the duplicate-certificate limit: one week, or the certificate's lifetime if that is shorter, as
  /// it may be with a private server.
  private static func duplicateWindow(_ order: ACMEAccount.Order) -> Duration {
    min(hour * 168, max(order.lifetime ?? .zero, .seconds(30)))
  }

  /// Returns the delay before the next attempt. The delays allow four attempts in the first hour, which leaves one of
  /// the five permitted failures for a manual retry.
  /// - Parameter lifetime: the lifetime of the certificate that is being renewed, if any.
  static func backoff(after failure: OrderFailure, lifetime: Duration?) -> Duration {
    let steps: [Duration] = [.seconds(30), .seconds(300), .seconds(1200), hour, hour * 2, hour * 4]
    // After many failures, retry only daily. Let's Encrypt suspends a name that keeps failing more often than that.
    var delay = failure.count > 40 ? hour * 24 : steps[min(max(failure.count, 1), steps.count) - 1]
    if let lifetime { delay = min(delay, max(lifetime / 24, steps[0])) }
    switch failure.knownCause {
    case .rateLimited: return max(delay, hour)
    case .acmeServer: return min(delay, .seconds(600))
    default: return delay
    }
  }
}

extension OrderFailure {
  var knownCause: OrderError.Cause { OrderError.Cause(rawValue: cause) ?? .other }
  /// Whether a change of an A or AAAA record could fix this failure.
  var dependsOnAddress: Bool { [.dns, .unresolved, .port80, .wrongServer].contains(knownCause) }
}
