import ClusterModel
import ClusterSecurity
import Foundation
import ProgramSupport
import SystemPackage

/// What a takeover has changed, written before each change, so that the next run can go on or undo it.
struct TakeoverRecord: Codable, Sendable {
  enum Stage: String, Codable {
    /// Docker is as it was.
    case copying
    case stopping
    /// The copies are complete, and Warren's containers may have written to them.
    case deploying
    case undoing
  }

  /// One of Docker's, as it was found.
  struct Container: Codable, Sendable {
    let id: String
    let name: String
    let restartPolicy: String
    let wasRunning: Bool
    var startedAt: String
    /// Those with a lower rank start first.
    let rank: Int
  }

  var version = 1
  var stage = Stage.copying
  /// The volumes and networks that it has made in Warren, or was about to.
  var volumes: [String] = []
  var networks: [String] = []
  var containers: [Container] = []
  /// By service.
  var builtImages: [String: String] = [:]
  /// By the name in the file: those that have another name in Warren, because that one means another image there.
  var renamedImages: [String: String] = [:]
  var hasDeployed = false
  /// Files that have changed since then are compared by content.
  var startedAtSeconds = Int64(Date().timeIntervalSince1970)

  /// In the order in which they start.
  var containersByRank: [[Container]] { Dictionary(grouping: containers, by: \.rank).sorted(on: \.key).map(\.value) }
}

/// The file of a project's `TakeoverRecord`, in the node's data directory.
struct TakeoverFile: Sendable {
  let directory: String
  let path: String

  init(of project: String, on node: ClusterNode) {
    directory = "\(node.description.dataDirectory)/takeovers"
    path = "\(directory)/\(project).json"
  }

  var exists: Bool { access(path, F_OK) == 0 }

  /// One takeover runs at a time, until the descriptor is closed.
  func lock() throws -> FileDescriptor {
    mkdir(directory, 0o700)
    guard let lock = try? FileDescriptor.open(directory, .readOnly, options: .closeOnExec) else {
      throw WarrenError(.failedPrecondition, "cannot create \(directory); check that disk")
    }
    if flock(lock.rawValue, LOCK_EX | LOCK_NB) == 0 { return lock }
    try? lock.close()
    throw WarrenError(.conflict, "another takeover from Docker runs on this machine; wait for it to end")
  }

  func read() throws -> TakeoverRecord? {
    guard exists else { return nil }
    let record = FileManager.default.contents(atPath: path).flatMap {
      try? JSONDecoder().decode(TakeoverRecord.self, from: $0)
    }
    if let record, record.version == 1 { return record }
    throw WarrenError(
      .dataLoss,
      "\(path) is damaged, or from a later version; check Docker's containers and Warren's volumes, and remove it")
  }

  func write(_ record: TakeoverRecord) throws { try PrivateFile(path).write(Array(JSONEncoder().encode(record))) }

  /// A record that stayed would refuse every later deploy.
  func remove() throws {
    PrivateFile(path).remove()
    if exists { throw WarrenError(.failedPrecondition, "cannot remove \(path); check that disk, and remove it") }
  }
}
