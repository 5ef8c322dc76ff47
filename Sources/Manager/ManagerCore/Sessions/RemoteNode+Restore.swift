import ClusterModel
import SwiftProtobuf
import WarrenAPI
import WarrenProto

extension RemoteNode {
  func fetchSnapshot(_ fetch: SnapshotFetch, report: @escaping FetchReport) async throws -> [String] {
    var unreadable: [String] = []
    try await perform(.fetchSnapshot(fetch.wire)) { output in
      if case .fetched(let progress) = output { try await report(progress.doneBytes, progress.totalBytes) }
      // Collect one more file name than is displayed, so that the caller can tell that the list is incomplete.
      guard case .note(let file) = output, unreadable.count <= SnapshotFetch.mostNamedFiles else { return }
      unreadable.append(file.clipped(toBytes: 256))
    }
    return unreadable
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
