import ClusterModel
import ClusterStore
import NIOConcurrencyHelpers
import Restic
import TestKit

@testable import ManagerCore
@testable import Protection

/// The volume directories of several nodes. A directory's content is its archive.
final class FakeDisks: Sendable {
  struct Directory: Equatable {
    var name: String
    var content: String
  }

  struct State {
    var directories: [NodeID: [String: Directory]] = [:]
    var trash: [NodeID: [String: (copy: VolumeCopy, content: String)]] = [:]
    var disconnected: Set<NodeID> = []
    /// The name of a call to hold back. Such calls wait until this value changes.
    var held: String?
    var waitingCalls = 0
    var importError: WarrenError?
    var corruptsImports = false
    /// The snapshots in the backup. Each one's content is its id.
    var snapshots: [BackupSnapshot] = []
    /// The steps of path switches so far, such as `n1 install`.
    var pathSteps: [String] = []
    /// The replicas, by standby group.
    var replicas: [String: FakeReplicas.Stored] = [:]
    var syncError: WarrenError?
    var store: ClusterStore?
  }

  let state = NIOLockedValueBox(State())

  var copier: VolumeCopier {
    VolumeCopier { node in
      self.state.withLockedValue { $0.disconnected.contains(node) } ? nil : Disk(node: node, disks: self)
    }
  }

  var backups: RestoreSources {
    RestoreSources(
      access: { BackupAccess(repository: $0.repository, password: "secret") },
      snapshots: { _ in .init(self.state.withLockedValue { $0.snapshots }) })
  }

  func change(_ body: (inout State) -> Void) { state.withLockedValue(body) }

  /// The contents of the node's directories, sorted.
  func contents(on node: NodeID) -> [String] {
    state.withLockedValue { $0.directories[node, default: [:]].values.map(\.content).sorted() }
  }

  func awaitHeldCall() async throws {
    try await eventually("a held call") { state.withLockedValue { $0.waitingCalls > 0 } }
  }

  func begin(_ call: String, on node: NodeID) async throws { try await Disk(node: node, disks: self).begin(call) }

  private struct Disk: WithoutFileSync {
    let node: NodeID
    let disks: FakeDisks

    var replicas: (any ReplicaOperations)? { FakeReplicas(node: node, disks: disks) }

    func begin(_ call: String) async throws {
      if disks.state.withLockedValue({ $0.held == call }) {
        disks.change { $0.waitingCalls += 1 }
        defer { disks.change { $0.waitingCalls -= 1 } }
        try await eventually("the release of \(call)") { disks.state.withLockedValue { $0.held != call } }
      }
      if disks.state.withLockedValue({ $0.disconnected.contains(node) }) { throw ConnectedWorkers.lost(node) }
    }

    private func content(_ data: String) throws -> String {
      if let directory = disks.state.withLockedValue({ $0.directories[node]?[data] }) { return directory.content }
      throw WarrenError(.dataLoss, "\(data) is not on \(node)")
    }

    func listVolumes(_ data: String?, withSizes: Bool) -> [VolumeCopy] {
      disks.state.withLockedValue { $0.directories[node] ?? [:] }.filter { data == nil || $0.key == data }.map {
        VolumeCopy(dataID: $0.key, name: $0.value.name, sizeBytes: withSizes ? Int64($0.value.content.count) : nil)
      }
    }

    func exportVolume(_ data: String, exclusive: Bool, to write: ArchiveWriter) async throws -> ExportConsistency {
      try await begin("export")
      try await write(Array(try content(data).utf8))
      return .consistent
    }

    func importVolume(_ request: VolumeImport, from archive: @escaping ArchiveSource) async throws -> [String] {
      let bytes = NIOLockedValueBox<[UInt8]>([])
      try await archive { chunk in bytes.withLockedValue { $0 += chunk } }
      try disks.state.withLockedValue { state in
        if let error = state.importError { throw error }
        let content = String(decoding: bytes.withLockedValue { $0 }, as: UTF8.self) + (state.corruptsImports ? "!" : "")
        let volume = request.volume
        state.directories[node, default: [:]][volume.dataID] = Directory(name: volume.name, content: content)
      }
      try await begin("imported")
      return []
    }

    func fetchSnapshot(_ fetch: SnapshotFetch, report: @escaping FetchReport) async throws -> [String] {
      if fetch.volume.path.isEmpty {
        _ = try await importVolume(VolumeImport(fetch.volume)) { try await $0(Array(fetch.source.id.utf8)) }
      }
      try await begin("fetch")
      return []
    }

    func switchPath(_ id: String, _ step: PathSwitchStep) async throws -> String {
      disks.change { $0.pathSteps.append("\(node) \(step)") }
      try await begin("\(step)")
      return ""
    }

    func checksum(ofVolume data: String) async throws -> String {
      try await begin("checksum")
      return try content(data)
    }

    func deleteVolume(_ data: String) async throws {
      try await begin("delete")
      disks.change {
        $0.directories[node]?[data] = nil
        $0.trash[node]?[data] = nil
      }
    }

    func trashVolume(_ volume: VolumeCopy) async throws {
      try await begin("delete")
      try disks.state.withLockedValue { state in
        if let directory = state.directories[node]?.removeValue(forKey: volume.dataID) {
          state.trash[node, default: [:]][volume.dataID] = (volume, directory.content)
        }
        if state.trash[node]?[volume.dataID] == nil { throw WarrenError(.notFound, "no \(volume.dataID)") }
      }
    }

    func restoreVolume(_ data: String) async throws {
      try await begin("restore")
      disks.change { state in
        guard let (copy, content) = state.trash[node]?.removeValue(forKey: data) else { return }
        state.directories[node, default: [:]][data] = Directory(name: copy.name, content: content)
      }
      try await begin("restored")
    }

    func listTrash(withSizes: Bool) -> [VolumeCopy] {
      disks.state.withLockedValue { $0.trash[node, default: [:]].values.map(\.copy) }
    }

    func surveyData(paths: [String], dockerVolumes: [String]?) -> NodeData {
      var data = NodeData()
      data.copies = listVolumes(nil, withSizes: false) + listTrash(withSizes: false)
      for path in paths { data.paths[path] = .missing }
      return data
    }
  }
}
