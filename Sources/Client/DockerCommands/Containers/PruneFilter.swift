import ClusterModel
import SwiftProtobuf
import WarrenAPI

/// The `--filter`s of a prune. An object is removed only if it passes all of them.
struct PruneFilter {
  private var deadlines: [Timestamp] = []
  private var requiredLabels: [String] = []
  private var protectingLabels: [String] = []

  /// - Throws: `invalidArgument` if any of `kinds` does not support a filter. Ignoring it would remove too much.
  init(_ texts: [String], for kinds: [Pruning.Kind]) throws {
    for (key, value) in texts.map(\.keyAndValue) {
      if let kind = kinds.first(where: { !$0.filters.contains(key) }) {
        throw WarrenError(
          .invalidArgument,
          "the filter \(key.quoted) is not supported for \(kind.noun.lowercased()); nothing was removed; "
            + "use \(kind.filters.joined(separator: " or "))")
      }
      if key == "label" { requiredLabels.append(value) }
      if key == "label!" { protectingLabels.append(value) }
      guard key == "until" else { continue }
      guard let time = try? DockerTime.parse(value) else {
        throw WarrenError(.invalidArgument, "until=\(value.quoted) is not a time; use an age such as 24h, or a date")
      }
      deadlines.append(Timestamp(wire: time))
    }
  }

  var isEmpty: Bool { deadlines.isEmpty && requiredLabels.isEmpty && protectingLabels.isEmpty }

  func passes(createdAt: Google_Protobuf_Timestamp, labels: [String: String] = [:]) -> Bool {
    let attributes = Set(labels.labelAttributes)
    return deadlines.allSatisfy { Timestamp(wire: createdAt) < $0 } && attributes.isSuperset(of: requiredLabels)
      && attributes.isDisjoint(with: protectingLabels)
  }
}
