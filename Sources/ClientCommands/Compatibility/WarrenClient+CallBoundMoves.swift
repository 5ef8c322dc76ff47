import ClusterModel
import CommandKit
import GRPCCore
import WarrenAPI
import WarrenProto

/// Moves for a cluster that still has a manager of 0.2.0. They end with the client's call.
extension WarrenClient {
  /// With a progress bar.
  /// - Parameter node: empty lets the manager choose.
  func moveVolume(
    _ name: String, to node: String, _ options: CallOptions
  ) async throws -> Warren_V1_MoveVolumeProgress {
    let bar = TransferBar(name)
    defer { bar.finish() }
    let request = Warren_V1_MoveVolumeRequest.with {
      $0.id = name
      $0.nodeID = node
    }
    let interrupted = WarrenError(.cancelled, "the move of volume \(name) was interrupted; see: warren volume list")
    return try await untilInterrupted(with: interrupted) {
      try await stream { stub in
        try await stub.moveVolume(request, options: options) { response in
          var last = Warren_V1_MoveVolumeProgress()
          for try await progress in response.messages {
            bar.show(progress.step, progress.doneBytes, of: progress.totalBytes)
            last = progress
          }
          return last
        }
      }
    }
  }

  /// - Returns: what was moved, and why the other volumes stay.
  func moveAllVolumes(from node: String, _ options: GlobalOptions) async throws -> [Finding] {
    var findings: [Finding] = []
    for volume in try await allVolumes(options.callOptions).volumes where volume.nodeID == node {
      let object = ObjectName(.volume, volume.name)
      if findings.contains(where: { $0.object == object }) { continue }
      do {
        let moved = try await moveVolume(volume.name, to: "", options.streamOptions)
        findings += moved.names.map { Finding(.moved, ObjectName(.volume, $0), on: NodeID(moved.nodeID)) }
      } catch let error as WarrenError where error.code == .failedPrecondition {
        findings.append(Finding(.kept, object, text: error.message))
      }
    }
    return findings
  }
}
