import ClusterModel
import Foundation
import ProgramSupport

/// What a takeover has changed, written before each change, so that the next run can go on or undo it.
package struct TakeoverRecord: Codable, Sendable {
  enum Stage: String, Codable {
    /// Docker is as it was.
    case copying
    case stopping
    /// The copies are complete, and Warren's containers may have written to them.
    case deploying
    case finished
    /// Warren's data is being copied back.
    case undoing
    /// Docker's volumes have the data that counts, and nothing may be copied into them any more.
    case restarting
  }

  /// One of Docker's containers, as it was found.
  struct Container: Codable, Sendable {
    var id: String
    let name: String
    let restartPolicy: String
    let wasRunning: Bool
    /// Nil in a record of version 1.
    var health: DockerContainer.Health?
    var startedAt: String
    /// Containers with a lower rank start first.
    let rank: Int
    /// Others start only once it is healthy. Nil in a record of 0.5.0.
    var isAwaitedHealthy: Bool?
  }

  var version = 2
  var stage = Stage.copying
  /// The stacks that move together. The first names the record's file.
  var stacks: [String]
  /// The volumes and networks that it has made in Warren, or was about to.
  var volumes: [String] = []
  var networks: [String] = []
  var containers: [Container] = []
  /// By service.
  var builtImages: [String: String] = [:]
  /// By stack and the name in its file: the images that have another name in Warren, where that one was taken.
  var renamedImages: [String: [String: String]] = [:]
  /// By service: the digest of the image that it ran when the takeover finished.
  var imageDigests: [String: String] = [:]
  /// By service: the name of that image. Nil in a record of 0.5.0.
  var imageNames: [String: String]?
  /// The services that ran when the way back began. They are started again if it fails.
  var runningServices: [String] = []
  /// By service: the volumes and paths that it wrote to then.
  var dataMounts: [String: [String]] = [:]
  /// Warren's containers may have written.
  var hasDeployed = false
  /// Warren's containers have other settings than Docker's, and the user has accepted that.
  var hasDifferences = false
  /// Copying back has begun and not ended, so Docker's volumes are a mix of two states.
  var isPartlyCopiedBack = false
  /// Docker's files that have changed since then are compared by content.
  var startedAtSeconds = Int64(Date().timeIntervalSince1970)
  /// When the copies were complete. A file of Warren's that has changed since then was written by its containers.
  var switchedAtSeconds = 0.0

  package var title: String { stacks.joined(separator: ", ") }
  /// The name to give `warren takeover`.
  var name: String { stacks.first ?? "" }
  var undoCommand: String { "warren takeover --undo \(name)" }

  /// In the order in which they start.
  var containersByRank: [[Container]] { Dictionary(grouping: containers, by: \.rank).sorted(on: \.key).map(\.value) }

  /// Takes a container that was removed and created again under its name for the recorded one.
  /// - Returns: whether there is such a container.
  mutating func adoptReplacements(among present: [DockerContainer]) -> Bool {
    let before = containers.map(\.id)
    for (index, known) in containers.enumerated() where !present.contains(where: { $0.id == known.id }) {
      containers[index].id = present.first { $0.name == known.name }?.id ?? known.id
    }
    return containers.map(\.id) != before
  }

  /// - Parameter name: of the file. Version 1 has no other name of its one project.
  /// - Returns: nil if it is damaged, or of a later version.
  static func decode(_ json: Data, name: String) -> TakeoverRecord? {
    if let record = try? JSONDecoder().decode(TakeoverRecord.self, from: json) {
      return record.version == 2 && !record.stacks.isEmpty ? record : nil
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

  /// As Warren 0.4.0 wrote it.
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
