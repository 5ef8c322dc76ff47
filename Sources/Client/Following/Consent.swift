import ClusterModel
import Foundation

/// Collects the reasons for which a stack waits. `--deploy` accepts only those that an earlier pass has shown.
struct Consent {
  private static let mostShownFiles = 3

  /// Whether the owner has named the stack with `--deploy`.
  let isGiven: Bool
  var reasons: [String] = []
  /// The reasons that concern one file each. They may be thousands, and each file is kept, so only some are printed.
  var fileReasons: [String] = []
  /// The reasons that `--deploy` does not remove.
  var obstacles: [String] = []
  private var accepted: Set<String> = []
  private let directory: String
  private let file: String

  init(for stack: FollowSite.Stack, isGiven: Bool, in checkout: Checkout) {
    self.isGiven = isGiven
    directory = checkout.shownDirectory
    file = "\(directory)/\(stack.name)"
    guard isGiven, stack.source.failure != nil, let json = FileManager.default.contents(atPath: file) else { return }
    accepted = (try? JSONDecoder().decode(Set<String>.self, from: json)) ?? []
  }

  static func forget(of stack: String, in checkout: Checkout) { unlink("\(checkout.shownDirectory)/\(stack)") }

  var hasReasons: Bool { !(reasons + fileReasons + obstacles).isEmpty }

  func accepts(_ reason: String) -> Bool { accepted.contains(reason) }

  /// - Throws: `needsConsent` with all reasons, unless each is accepted.
  func require() throws {
    let all = Set(reasons + fileReasons)
    if obstacles.isEmpty, all.isSubset(of: accepted) { return }
    try FileSwitch.makePrivateDirectory(directory)
    try JSONEncoder().encode(all.union(accepted)).write(to: URL(filePath: file), options: .atomic)
    let isNew = isGiven && obstacles.isEmpty
    let text = (abridged(obstacles) + reasons.distinct(by: \.self) + abridged(fileReasons)).joined(separator: "; ")
    throw WarrenError(
      .failedPrecondition, (isNew ? "--deploy accepts only reasons that a pass has shown, and now: " : "") + text,
      reason: .needsConsent)
  }

  private func abridged(_ reasons: [String]) -> [String] {
    let distinct = reasons.distinct(by: \.self)
    let ordered = distinct.filter { !accepts($0) } + distinct.filter(accepts)
    let rest = ordered.count - Self.mostShownFiles
    return Array(ordered.prefix(Self.mostShownFiles)) + (rest > 0 ? ["and \(rest) more files"] : [])
  }
}
