import ClusterModel
import Foundation
import ProgramSupport

/// The journal of a takeover. It is written before each change, so that the next run can resume or undo the takeover.
package struct TakeoverRecord: Codable, Sendable {
  enum Stage: String, Codable {
    /// Data is being copied, and Docker is still unchanged.
    case copying
    case stopping
    /// The copies are complete, and Warren's containers may have written to them.
    case deploying
    case finished
    /// Warren's data is being copied back.
    case undoing
    /// Docker's volumes hold the final data, and nothing more may be copied into them.
    case restarting
  }

  /// One of Docker's containers, as it was found.
  struct Container: Codable, Sendable {
    var id: String
    let name: String
    let restartPolicy: String
    let wasRunning: Bool
    /// The container's health before the takeover; nil in a record of version 1.
    var health: DockerContainer.Health?
    var startedAt: String
    /// Containers with a lower rank start first.
    let rank: Int
    /// Whether other containers start only once this one is healthy; nil in a record that 0.5.0 wrote.
    var isAwaitedHealthy: Bool?
  }

  /// 3 if `swarm` is set, so that an earlier release does not take the record for one of its own machine.
  var version = 2
  var stage = Stage.copying
  /// The stacks that move together. The record's file is named after the first stack.
  var stacks: [String]
  /// The volumes and networks that the takeover has created in Warren, or was about to create.
  var volumes: [String] = []
  var networks: [String] = []
  var containers: [Container] = []
  /// The names of the built images, by service.
  var builtImages: [String: String] = [:]
  /// The new names of images whose original name was already taken in Warren, keyed by stack and then by original name.
  var renamedImages: [String: [String: String]] = [:]
  /// The digest of the image that each service ran when the takeover finished.
  var imageDigests: [String: String] = [:]
  /// The name of the image that each service ran when the takeover finished; nil in a record that 0.5.0 wrote.
  var imageNames: [String: String]?
  /// The services that were running when the undo began. They are started again if the undo fails.
  var runningServices: [String] = []
  /// The volumes and paths that each service wrote to when the takeover finished.
  var dataMounts: [String: [String]] = [:]
  /// Whether the deploy has begun, so that Warren's containers may have written data.
  var hasDeployed = false
  /// Whether the user has accepted that Warren's containers have other settings than Docker's.
  var hasDifferences = false
  /// Whether copying back has begun but not finished, so that Docker's volumes are a mix of two states.
  var isPartlyCopiedBack = false
  /// The time at which the takeover began. The final copy compares files modified after this time by their content.
  var startedAtSeconds = Int64(Date().timeIntervalSince1970)
  /// The time at which the copies were complete. Any later change to Warren's volumes was made by Warren's containers.
  var switchedAtSeconds = 0.0
  /// Nil unless the stacks come from Swarm. `containers` is then empty.
  var swarm: SwarmRecord? { didSet { version = 3 } }

  package var title: String { stacks.joined(separator: ", ") }
  /// The name to pass to `warren takeover`.
  var name: String { stacks.first ?? "" }
  var undoCommand: String { "warren takeover --undo \(swarm == nil ? "" : "--swarm ")\(name)" }
  var resumeCommand: String { swarm?.command ?? "warren takeover \(name)" }
  /// The name of the system that the stacks come from, for messages.
  package var origin: String { swarm == nil ? "Docker" : "Swarm" }

  /// The containers grouped by rank, in the order in which they start.
  var containersByRank: [[Container]] { Dictionary(grouping: containers, by: \.rank).sorted(on: \.key).map(\.value) }

  /// Updates the id of each container that was removed and re-created under the same name.
  /// - Returns: whether there was such a container.
  mutating func adoptReplacements(among present: [DockerContainer]) -> Bool {
    let before = containers.map(\.id)
    for (index, known) in containers.enumerated() where !present.contains(where: { $0.id == known.id }) {
      containers[index].id = present.first { $0.name == known.name }?.id ?? known.id
    }
    return containers.map(\.id) != before
  }

  /// Decodes a record, or returns nil if it is damaged or has a newer format.
  /// - Parameter name: the file's name, used as the stack's name for format version 1, which does not store it.
  static func decode(_ json: Data, name: String) -> TakeoverRecord? {
    if let record = try? JSONDecoder().decode(TakeoverRecord.self, from: json) {
      return record.version == (record.swarm == nil ? 2 : 3) && !record.stacks.isEmpty ? record : nil
    }
    guard let old = try? JSONDecoder().decode(Version1.self, from: json), old.version == 1 else { return nil }
    var record = TakeoverRecord(stage: old.stage, stacks: [name], volumes: old.volumes, networks: old.networks)
    record.containers = old.containers
    record.builtImages = old.builtImages
    record.renamedImages = [name: old.renamedImages]
    record.hasDeployed = old.hasDeployed
    record.startedAtSeconds = old.startedAtSeconds
    record.switchedAtSeconds = Double(old.startedAtSeconds)
    return record
  }

  /// The record's format as Warren 0.4.0 wrote it.
  private struct Version1: Decodable {
    let version: Int
    let stage: Stage
    let volumes: [String]
    let networks: [String]
    let containers: [Container]
    let builtImages: [String: String]
    let renamedImages: [String: String]
    let hasDeployed: Bool
    let startedAtSeconds: Int64
  }
}
