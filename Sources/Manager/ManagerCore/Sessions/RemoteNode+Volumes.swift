import ClusterModel
import FoundationEssentials
import SwiftProtobuf
import WarrenAPI
import WarrenProto

extension RemoteNode {
  private static let mostNotes = 10

  func listVolumes(_ data: String?, withSizes: Bool) async throws -> [VolumeCopy] {
    var request = Warren_V1_VolumeOperation()
    request.dataID = data ?? ""
    request.sizes = withSizes
    return try await volumes(.listVolumes(request))
  }

  func exportVolume(_ data: String, exclusive: Bool, to write: ArchiveWriter) async throws -> ExportConsistency {
    var consistency: ExportConsistency =
      exclusive ? .consistent : .live(reason: "its node did not say how it made the archive")
    var request = Warren_V1_VolumeOperation()
    request.dataID = data
    request.exclusive = exclusive
    try await perform(.exportVolume(request)) { output in
      if case .archive(let piece) = output { try await write(Array(piece)) }
      if case .exported(let reported) = output { consistency = ExportConsistency(wire: reported) }
    }
    return consistency
  }

  func importVolume(_ request: VolumeImport, from archive: @escaping ArchiveSource) async throws -> [String] {
    var notes: [String] = []
    try await perform(.importVolume(request.wire), input: Self.input(archive)) { output in
      if case .note(let note) = output, notes.count < Self.mostNotes { notes.append(note.clipped(toBytes: 1024)) }
    }
    return notes
  }

  func checksum(ofVolume data: String) async throws -> String {
    let outputs = try await begin(.checksumVolume(.with { $0.dataID = data }))
    guard case .checksum(let checksum)? = try await outputs.next() else { throw ConnectedWorkers.lost(node) }
    return checksum
  }

  func deleteVolume(_ data: String) async throws {
    try await perform(.deleteVolume(.with { $0.dataID = data })) { _ in }
  }

  func trashVolume(_ volume: VolumeCopy) async throws {
    try await perform(.trashVolume(.with { $0.record = volume.wire })) { _ in }
  }

  func restoreVolume(_ data: String) async throws {
    try await perform(.restoreVolume(.with { $0.dataID = data })) { _ in }
  }

  func listTrash(withSizes: Bool) async throws -> [VolumeCopy] {
    try await volumes(.listTrash(.with { $0.sizes = withSizes }))
  }

  func probeMounts(_ query: MountQuery) async throws -> [String: NodeMount] {
    var mounts: [String: NodeMount] = [:]
    try await perform(.probeMounts(query.wire)) { output in
      guard case .mounts(let answer) = output else { return }
      for path in query.paths {
        guard let mount = answer.mounts[path], (mount.point + mount.type + mount.source).utf8.count <= 8192 else {
          continue
        }
        mounts[path] = NodeMount(wire: mount)
      }
    }
    return mounts
  }

  func surveyData(paths: [String], dockerVolumes: [String]?) async throws -> NodeData {
    var data = NodeData()
    var survey = Warren_V1_SurveyOperation()
    survey.paths = paths
    survey.withTasks = true
    survey.withDocker = dockerVolumes != nil
    survey.dockerVolumes = dockerVolumes ?? []
    try await perform(.surveyData(survey)) { output in
      switch output {
      case .heldTasks(let tasks): data.tasks = Set(tasks.ids.map { TaskID($0) })
      case .volume(let copy): data.copies.append(VolumeCopy(wire: copy))
      case .path(let report) where paths.contains(report.path):
        data.paths[report.path] = try NodeData.PathState(wire: report.state)
        data.usage[report.path] = NodeData.PathUsage(wire: report)
      case .docker(let report): data.docker = NodeData.Docker(wire: report)
      default: break
      }
    }
    return data
  }

  private func volumes(_ request: Request) async throws -> [VolumeCopy] {
    let outputs = try await begin(request)
    var copies: [VolumeCopy] = []
    while case .volume(let copy)? = try await outputs.next() { copies.append(VolumeCopy(wire: copy)) }
    return copies
  }
}
