package import ClusterModel
package import ClusterStore
import ManagerCore

/// Converts registries' answers about image updates into stored `ImageCheck` records.
package enum ImageChecks {
  package enum Outcome: Sendable {
    case answered(TagAnswer)
    case untracked(String)
    /// The image was loaded from an archive, and the registry has not confirmed that it has the same image.
    case unconfirmed
    case failed(String)
  }

  /// The outcome of a check, together with the service as it was at the time of the check.
  package struct Result: Sendable {
    let service: ClusterService
    let outcome: Outcome
    /// Whether this check searched for newer tags. If not, the newer tags from the previous check are kept.
    var hasListedTags = true
    /// The record of a loaded image, if this check confirmed that the image came from the registry.
    var confirmed: ImageRecord?
  }

  static let loadedNote = "built or loaded"

  /// The services of the stack, or of all stacks if the name is empty. Sorted by name.
  package static func services(ofStack name: String, in view: StoreView) -> [ClusterService] {
    view.services.filter { service in
      guard let stack = service.spec.stack, !service.deleting else { return false }
      return (name.isEmpty || stack == name) && Drill.stack(labelled: service.spec.labels) == nil
    }.sorted(on: \.spec.name)
  }

  /// Returns the reason why the service's image is not checked for updates, or nil if it is checked.
  static func note(on service: ClusterService, in view: StoreView) -> String? {
    let container = service.spec.task.container
    let record = view.imageRecord(of: service)
    if let named = view.imageRecord(of: container.image), named != record, named.origin != .registry {
      return loadedNote
    }
    if let record, record.origin != .registry, unconfirmedRecord(of: service, in: view) == nil { return loadedNote }
    if container.options.pullPolicy == .never { return "its pull policy is never" }
    if service.imageDigest != nil || container.image.contains("@") { return nil }
    let running = view.wantedTasks(of: service).first { $0.revision == service.revision && $0.status.state == .running }
    guard let node = running?.nodeID else { return "no task has pulled it yet" }
    if record != nil { return loadedNote }
    // An outdated node may not report the digest of a loaded image.
    if let reason = view.node(node)?.outdatedReason { return reason }
    // The task runs a loaded image whose tag was moved to another image by a pull under an earlier Warren release.
    return "its image is gone; run: warren service update \(service.spec.name) --force"
  }

  /// Returns the record of the service's loaded image, if it is still unknown whether the image came from a registry.
  static func unconfirmedRecord(of service: ClusterService, in view: StoreView) -> ImageRecord? {
    guard let record = view.imageRecord(of: service), record.origin == .unknown,
      record.digests.contains(service.imageDigest ?? ""), !record.name.hasPrefix("localhost/"),
      service.spec.task.container.options.pullPolicy != .never
    else { return nil }
    return record
  }

  /// - Returns: the checks as they are stored.
  @discardableResult
  package static func record(
    _ results: [Result], now: Timestamp, in transaction: inout StoreTransaction
  ) throws -> [ImageCheck] {
    try results.map { result in
      if let record = result.confirmed { try ImageRecords.confirmOrigin(of: record, in: &transaction) }
      let check = check(after: result, now: now, in: transaction.view)
      try store(check, of: result.service, in: &transaction)
      return check
    }
  }

  static func store(_ check: ImageCheck, of service: ClusterService, in transaction: inout StoreTransaction) throws {
    let view = transaction.view
    guard var stack = service.spec.stack.flatMap(view.stack) else { return }
    let others = stack.imageChecks.filter { $0.service != check.service && view.service(named: $0.service) != nil }
    stack.imageChecks = (others + [check]).sorted(on: \.service)
    try transaction.put(stack)
  }

  /// The service's last check, even if the service's image has changed since that check.
  static func last(of service: ClusterService, in view: StoreView) -> ImageCheck? {
    service.spec.stack.flatMap(view.stack)?.imageChecks.first { $0.service == service.spec.name }
  }

  package static func check(after result: Result, now: Timestamp, in view: StoreView) -> ImageCheck {
    let service = result.service
    var check = view.imageCheck(of: service) ?? firstCheck(of: service, in: view)
    check.checkedAt = now
    check.problem = ""
    check.note = check.image.contains("@") ? "pinned to a digest" : ""
    check.mayFollow = false
    switch result.outcome {
    case .answered(let answer):
      take(answer, into: &check, now: now)
      if result.hasListedTags { takeTags(of: answer, into: &check) }
    case .failed(let reason): check.problem = reason.clipped(toBytes: 400)
    case .untracked(let note): untrack(&check, note: note, now: now)
    case .unconfirmed:
      untrack(&check, note: loadedNote, now: now)
      check.mayFollow = true
    }
    check.failingSince = check.problem.isEmpty ? nil : check.failingSince ?? now
    let policy = service.spec.imageUpdates
    if policy?.schedule == nil { check.scheduledAt = nil }
    let news = [check.newSince == nil ? "" : check.tagDigest, check.newerTag, check.newerMajorTag].filter {
      !$0.isEmpty
    }
    if let policy, policy.schedule == nil, !news.allSatisfy(check.announced.contains) {
      check.announced = news
      check.announcedAt = now
    }
    return check
  }

  /// Returns a blank check for the service's current image. Only `announced`, `scheduledAt` and `triedDigests` are
  /// carried over from the previous check.
  private static func firstCheck(of service: ClusterService, in view: StoreView) -> ImageCheck {
    var check = ImageCheck(service: service.spec.name, image: service.spec.task.container.image)
    check.runningDigest = service.imageDigest ?? ""
    guard let last = last(of: service, in: view) else { return check }
    check.announced = last.announced
    check.scheduledAt = last.scheduledAt
    check.triedDigests = last.triedDigests
    return check
  }

  private static func untrack(_ check: inout ImageCheck, note: String, now: Timestamp) {
    take(TagAnswer(), into: &check, now: now)
    takeTags(of: TagAnswer(), into: &check)
    check.note = note
  }

  private static func take(_ answer: TagAnswer, into check: inout ImageCheck, now: Timestamp) {
    if answer.digest != check.tagDigest {
      check.tagDigest = answer.digest.clipped(toBytes: 200)
      check.newSince = answer.outdatedDigests.contains(check.runningDigest) ? now : nil
    }
    // A failed deploy may have damaged data, so show the failure for a day even if the tag has moved off that image.
    if let failure = check.failure, !check.hasPendingFailure,
      !failure.wasDeployed || now - failure.at >= .seconds(86_400)
    {
      check.failure = nil
    }
  }

  private static func takeTags(of answer: TagAnswer, into check: inout ImageCheck) {
    check.hasComparedTags = answer.hasComparedTags
    check.tagProblem = answer.tagProblem.clipped(toBytes: 400)
    guard check.tagProblem.isEmpty else { return }
    check.newerTag = answer.newerTag.clipped(toBytes: 128)
    check.newerMajorTag = answer.newerMajorTag.clipped(toBytes: 128)
  }
}

extension ImageCheck {
  /// Whether the tag still points to the image whose update failed.
  var hasPendingFailure: Bool {
    guard let failure, let newSince else { return false }
    return newSince <= failure.at
  }
}
