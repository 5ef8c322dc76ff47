import ClusterModel
import SwiftProtobuf
import WarrenAPI
import WarrenProto

extension RemoteNode {
  func fetchSnapshot(_ fetch: SnapshotFetch, report: @escaping FetchReport) async throws {
    try await transfer(.fetchSnapshot(fetch.wire), report: report)
  }

  func switchPath(_ id: String, _ step: PathSwitchStep) async throws -> String {
    let request = Warren_V1_PathSwitch.with {
      $0.dataID = id
      $0.step = step.wire
    }
    var text = ""
    try await perform(.switchPath(request)) { output in
      if case .note(let note) = output { text = note.clipped(toBytes: 1024) }
    }
    return text
  }
}
