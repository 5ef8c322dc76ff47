import ClusterModel
import FoundationEssentials
import SwiftProtobuf
import WarrenAPI
import WarrenProto

extension RemoteNode {
  private static let mostNotes = 10

  func listVolumes(_ data: String?, withSizes: Bool) async throws -> [VolumeCopy] {
    let outputs = try await workers.begin(.listVolumes(.with { ($0.dataID, $0.sizes) = (data ?? "", withSizes) }), on: node)
    var copies: [VolumeCopy] = []
    while case .volume(let copy)? = try await outputs.next() { copies.append(VolumeCopy(wire: copy)) }
    return copies
  }

  func exportVolume(_ data: String, exclusive: Bool, to write: ArchiveWriter) async throws -> ExportConsistency {
    let outputs = try await workers.begin(.exportVolume(.with { ($0.dataID, $0.exclusive) = (data, exclusive) }), on: node)
    var consistency: ExportConsistency = exclusive ? .consistent : .live(reason: "its node runs an older version")
    while let output = try await outputs.next() {
      if case .archive(let piece) = output { try await write(Array(piece)) }
      if case .exported(let reported) = output { consistency = ExportConsistency(wire: reported) }
    }
    return consistency
  }

  func importVolume(_ request: VolumeImport, from archive: @escaping ArchiveSource) async throws -> [String] {
    let outputs = try await workers.begin(.importVolume(request.wire), on: node, input: Self.input(archive))
    var notes: [String] = []
    while let output = try await outputs.next() {
      if case .note(let note) = output, notes.count < Self.mostNotes { notes.append(note.clipped(toBytes: 1024)) }
    }
    return notes
  }

  func checksum(ofVolume data: String) async throws -> String {
    let outputs = try await workers.begin(.checksumVolume(.with { $0.dataID = data }), on: node)
    guard case .checksum(let checksum)? = try await outputs.next() else { throw ConnectedWorkers.lost(node) }
    return checksum
  }

  func deleteVolume(_ data: String) async throws {
    let outputs = try await workers.begin(.deleteVolume(.with { $0.dataID = data }), on: node)
    while try await outputs.next() != nil {}
  }

  func trashVolume(_ volume: VolumeCopy) async throws {
    let outputs = try await workers.begin(.trashVolume(.with { $0.record = volume.wire }), on: node)
    while try await outputs.next() != nil {}
  }

  func restoreVolume(_ data: String) async throws {
    let outputs = try await workers.begin(.restoreVolume(.with { $0.dataID = data }), on: node)
    while try await outputs.next() != nil {}
  }

  func listTrash(withSizes: Bool) async throws -> [VolumeCopy] {
    let outputs = try await workers.begin(.listTrash(.with { $0.sizes = withSizes }), on: node)
    var copies: [VolumeCopy] = []
    while case .volume(let copy)? = try await outputs.next() { copies.append(VolumeCopy(wire: copy)) }
    return copies
  }

  func surveyData(paths: [String]) async throws -> NodeData {
    let outputs = try await workers.begin(.surveyData(.with { $0.paths = paths }), on: node)
    var data = NodeData()
    while let output = try await outputs.next() {
      switch output {
      case .volume(let copy): data.copies.append(VolumeCopy(wire: copy))
      case .path(let report) where paths.contains(report.path):
        data.paths[report.path] = try NodeData.PathState(wire: report.state)
        guard report.hasModifiedAt else { continue }
        var usage = NodeData.PathUsage()
        usage.bytes = report.sizeBytes
        usage.modifiedAt = Timestamp(wire: report.modifiedAt)
        usage.isPartial = report.partial
        data.usage[report.path] = usage
      default: break
      }
    }
    return data
  }
}
