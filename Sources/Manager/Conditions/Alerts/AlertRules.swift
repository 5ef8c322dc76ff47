package import ClusterModel
import ClusterSecurity
package import ClusterStore
package import ManagerCore
import NodeMembership

package enum AlertRules {
  private static let mostReceivers = 32
  private static let mostSilences = 200

  /// Validates the receiver, and stores it with its URL sealed.
  package static func add(
    _ receiver: AlertReceiver, url: String, sealer: SecretSealer, in transaction: inout StoreTransaction
  ) throws {
    // The error omits the name, in case the user passed the secret URL as the name by mistake.
    if let reason = receiver.name.whyNotDNSLabel {
      throw WarrenError.invalid("the name of the alert is not valid", reason, "use letters, digits and hyphens")
    }
    let refusal = "alert \(receiver.name) was not added"
    guard receiver.after >= .zero, receiver.after <= .seconds(86_400) else {
      throw WarrenError.invalid(refusal, "its delay is out of range", "use 0s to 24h")
    }
    if !receiver.stack.isEmpty, transaction.view.services(ofStack: receiver.stack).isEmpty {
      throw WarrenError(.notFound, "\(refusal); there is no stack \(receiver.stack.quoted); see 'warren stack list'")
    }
    guard transaction.view.alertReceivers.count < mostReceivers else {
      throw WarrenError(.resourceExhausted, "\(refusal); the limit is \(mostReceivers) alerts; delete one")
    }
    var receiver = receiver
    let parsed = try AlertURL(url)
    if parsed.mail != nil, receiver.format == .json { receiver.format = .email }
    guard (parsed.mail != nil) == (receiver.format == .email) else {
      throw WarrenError.invalid(refusal, "e-mail has a format of its own", "leave out --format and --heartbeat")
    }
    receiver.redactedURL = parsed.description
    receiver.sealedURL = try sealer.keys().shared(in: transaction.view).seal(
      Array(url.utf8), for: .alertURL(receiver.id))
    try transaction.put(receiver)
  }

  /// Sets the target's silence. Expired silences are dropped only here, so that an idle cluster writes nothing.
  /// - Parameter duration: how long to suppress alerts. Zero ends the silence, or all silences if the target is empty.
  package static func silence(
    _ target: String, for duration: Duration, now: Timestamp, in transaction: inout StoreTransaction
  ) throws -> AlertSilence {
    guard duration >= .zero, duration <= .seconds(30 * 86_400) else {
      throw WarrenError.invalid("nothing was silenced", "the duration is out of range", "use 0s to 30d")
    }
    let silence = AlertSilence(try findSilenceSubject(target, now: now, in: transaction.view), until: now + duration)
    guard var cluster = transaction.view.cluster else { throw NodeAdmission.noAuthority }
    cluster.silences = silences(at: now, in: transaction.view).filter { $0.subject != silence.subject }
    if duration > .zero {
      cluster.silences.append(silence)
    } else if silence.subject == .cluster {
      cluster.silences = []
    } else if cluster.silences == silences(at: now, in: transaction.view) {
      throw WarrenError(.notFound, "\(silence.subject) has no silence to end; 'warren status' lists the silences")
    }
    guard cluster.silences.count <= mostSilences else {
      throw WarrenError(
        .resourceExhausted, "nothing was silenced; the limit is \(mostSilences) silences; silence a whole stack")
    }
    try transaction.put(cluster)
    return silence
  }

  package static func silences(at now: Timestamp, in view: StoreView) -> [AlertSilence] {
    view.cluster?.silences.filter { $0.until > now } ?? []
  }

  package static func findAlertReceiver(_ name: String, in view: StoreView) throws(WarrenError) -> AlertReceiver {
    if let receiver = view.alertReceiver(named: name) ?? view.alertReceiver(Identifier(name)) { return receiver }
    let shown = name.whyNotDNSLabel == nil ? name : "of that name"
    throw WarrenError(.notFound, "there is no alert \(shown); see 'warren alert list'")
  }

  private static func findSilenceSubject(_ target: String, now: Timestamp, in view: StoreView) throws(WarrenError)
    -> ConditionSubject
  {
    if target.isEmpty { return .cluster }
    // Include the subjects of existing silences, so that a silence can be ended after its subject was deleted.
    var subjects = Set(silences(at: now, in: view).map(\.subject))
    subjects.formUnion(view.nodes.map { .node($0.id) })
    subjects.formUnion(view.services.map { .service($0.spec.name) })
    subjects.formUnion(view.services.compactMap(\.spec.stack).map { .stack($0) })
    let matches = subjects.filter { $0.name == target || "\($0.kind)/\($0.name)" == target }
    guard let match = matches.first else {
      throw WarrenError(
        .notFound, "there is no node, stack or service \(target.quoted); nothing was silenced; check the name")
    }
    if matches.count == 1 { return match }
    let choices = matches.map { "\($0.kind)/\($0.name)" }.sorted().joined(separator: " or ")
    throw .invalid("nothing was silenced", "\(target.quoted) is ambiguous", "use \(choices)")
  }
}
