package import Logging
import Metrics
import NIOConcurrencyHelpers

/// Counts transport errors, and logs each kind at most once in ten seconds, so that a peer that sends garbage cannot
/// fill the disk.
package final class Incidents: Sendable {
  package enum Kind: String, Sendable, CaseIterable {
    /// This member refused a connection, for example because of its `Hello` or certificate.
    case refused
    /// Another member refused this member's connection.
    case refusedByPeer
    /// The bytes received were not a valid frame. The connection was closed.
    case garbage
    /// A frame was not allowed at that point of the protocol. The connection was closed.
    case unexpected
    /// A frame was of a kind that this version does not know. It was skipped.
    case unknown
    /// A message had the wrong sender or receiver, or came over the wrong connection. It was dropped.
    case inadmissible
    /// A message could not be encoded, for example because it is too large. It was dropped.
    case unsendable
    case snapshotFailed = "snapshot.failed"
  }

  private struct Quiet {
    var until: ContinuousClock.Instant
    var suppressed = 0
  }

  private static let silence = Duration.seconds(10)

  private let logger: Logger
  private let now: @Sendable () -> ContinuousClock.Instant
  private let counters: [Kind: Counter]
  private let quiet = NIOLockedValueBox<[Kind: Quiet]>([:])

  package init(logger: Logger, now: @escaping @Sendable () -> ContinuousClock.Instant = { .now }) {
    self.logger = logger
    self.now = now
    counters = .init(
      uniqueKeysWithValues: Kind.allCases.map {
        ($0, Counter(label: "warren_raft_incidents_total", dimensions: [("kind", $0.rawValue)]))
      })
  }

  package func report(_ kind: Kind, _ fields: @autoclosure () -> Logger.Metadata) {
    counters[kind]?.increment()
    let moment = now()
    let suppressed: Int? = quiet.withLockedValue { quiet in
      if let until = quiet[kind]?.until, moment < until {
        quiet[kind]?.suppressed += 1
        return nil
      }
      defer { quiet[kind] = Quiet(until: moment + Self.silence) }
      return quiet[kind]?.suppressed ?? 0
    }
    guard let suppressed else { return }
    var fields = fields()
    if suppressed > 0 { fields["since_last"] = "\(suppressed)" }
    logger.warning("raft.transport.\(kind.rawValue)", metadata: fields)
  }
}
