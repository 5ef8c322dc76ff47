import ClusterModel
import GRPCCore
import WarrenAPI
import WarrenProto

/// Makes the API calls of the buttons that look for new images and take them. An empty stack name means all stacks.
struct UpdateCalls {
  let client: WarrenClient
  let call: CallOptions

  /// - Throws: if an image could not be checked, because the summary is then no answer.
  func check(stack: String) async throws -> ActionReceipt {
    let checks = try await checkImages(ofStack: stack)
    let new = checks.filter(\.hasNewSince).map(\.service)
    let tags = checks.filter { !($0.newerTag + $0.newerMajorTag).isEmpty }.map(\.service)
    let unlisted = checks.filter { $0.problem.isEmpty && !$0.tagProblem.isEmpty }.prefix(5)
    var news = new.isEmpty ? [] : ["There are new images for \(new.abridgedList)."]
    if !tags.isEmpty { news.append("Newer tags exist for \(tags.abridgedList); change them in the Compose file.") }
    news += unlisted.map { "Whether \($0.service) has a newer tag is unknown: \($0.tagProblem)" }
    let problems = Self.problems(of: checks)
    guard problems.isEmpty else { throw WarrenError(.failedPrecondition, (problems + news).joined(separator: "\n")) }
    return ActionReceipt(notes: (new.isEmpty ? [Self.noNews] : []) + news)
  }

  /// Asks the registries, and names the images that the update will take.
  func plan(stack: String) async throws -> ActionReceipt {
    let problems = Self.problems(of: try await checkImages(ofStack: stack))
    let outdated = try await outdatedServices().filter { stack.isEmpty || $0.stack == stack }
    let lines = outdated.map { service in
      let name = service.spec.name
      if let reason = Self.reasonToSkip(service, retries: !stack.isEmpty) { return "Left out: \(name), \(reason)." }
      let warning = service.newImageTried ? ", which has failed or was rolled back" : ""
      return "\(name) gets the new \(service.imageCheck.image)\(warning)."
    }
    return ActionReceipt(notes: (lines.isEmpty && problems.isEmpty ? [Self.noNews] : lines) + problems)
  }

  /// - Parameter checksum: that of the plan which the user has read, as `actions.js` computes it; 0 without a plan.
  func updateAll(confirming checksum: UInt32) async throws -> ActionReceipt {
    if checksum != 0 {
      let text = try await plan(stack: "").notes.joined().utf16.filter { $0 > 0x20 }
      guard text.reduce(UInt32(0), { $0 &* 31 &+ UInt32($1) }) | 1 == checksum else {
        throw WarrenError(.conflict, "the new images have changed since the question; nothing was updated; ask again")
      }
    }
    let outdated = try await outdatedServices()
    let taken = outdated.filter { Self.reasonToSkip($0, retries: false) == nil }
    let notes = outdated.compactMap { service in
      Self.reasonToSkip(service, retries: false).map { "Left out: \(service.spec.name), \($0)." }
    }
    if taken.isEmpty { return ActionReceipt(notes: ["Nothing was updated."] + notes) }
    let byStack = Dictionary(grouping: taken) { $0.stack ?? "" }.mapValues { $0.map(\.spec.name) }
    return ActionReceipt(notes: notes, work: .updates(servicesByStack: byStack))
  }

  private static let noNews = "No new image was found."

  /// - Parameter retries: whether the user has asked for this stack, and so takes an image that was tried before.
  private static func reasonToSkip(_ service: Warren_V1_Service, retries: Bool) -> String? {
    if service.control.stopped { return "because it is stopped" }
    return service.newImageTried && !retries ? "because its new image has failed or was rolled back" : nil
  }

  private func outdatedServices() async throws -> [Warren_V1_Service] {
    try await client.allServices(call).filter { $0.imageCheck.state == .outdated }
  }

  private func checkImages(ofStack stack: String) async throws -> [Warren_V1_ImageCheck] {
    try await client.call { try await $0.checkImages(.with { $0.stack = stack }) }.checks
  }

  private static func problems(of checks: [Warren_V1_ImageCheck]) -> [String] {
    checks.filter { !$0.problem.isEmpty }.prefix(5).map { "\($0.service) could not be checked: \($0.problem)" }
  }
}
