import ClusterModel
import SwiftProtobuf
import WarrenAPI
import WarrenProto

extension RemoteNode {
  func syncFiles(_ sync: FileSync, contents: @escaping ArchiveSource) async throws -> FileSyncReport {
    let outputs = try await workers.begin(.syncFiles(sync.wire), on: node, input: Self.input(contents))
    guard case .synced(let report)? = try await outputs.next() else { throw ConnectedWorkers.lost(node) }
    return FileSyncReport(wire: report)
  }

  func syncBase(of data: String) async throws -> FileTree? {
    let outputs = try await begin(.getSyncBase(.with { $0.dataID = data }))
    guard case .syncBase(let base)? = try await outputs.next() else { return nil }
    return try FileTree(wire: base)
  }

  func setSyncBase(_ base: FileTree, of data: String) async throws {
    var sync = FileSync()
    sync.dataID = data
    sync.files = base
    try await perform(.setSyncBase(sync.wire)) { _ in }
  }
}
