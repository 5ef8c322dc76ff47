import ClusterModel
import SwiftProtobuf
import WarrenAPI
import WarrenProto

extension RemoteNode {
  func fetchSnapshot(_ fetch: SnapshotFetch, report: @escaping FetchReport) async throws {
    let outputs = try await workers.begin(.fetchSnapshot(fetch.wire), on: node)
    while let output = try await outputs.next() {
      if case .fetched(let progress) = output { try await report(progress.doneBytes, progress.totalBytes) }
    }
  }

  func switchPath(_ id: String, _ step: PathSwitchStep) async throws -> String {
    let request = Warren_V1_PathSwitch.with {
      $0.dataID = id
      $0.step = step.wire
    }
    let outputs = try await workers.begin(.switchPath(request), on: node)
    var text = ""
    while let output = try await outputs.next() {
      if case .note(let note) = output { text = note.clipped(toBytes: 1024) }
    }
    return text
  }
}
