import ClientKit
package import ClusterModel
import Manifests
import WarrenAPI
package import WarrenProto

/// A deploy request together with the leader's response. The response is from the dry run, if there was one.
package struct ApplyPlan {
  let request: Warren_V1_ApplyServicesRequest
  /// The project's relative mount paths. For each, the leader chooses either a volume or a directory on a node.
  let paths: [RelativePath]
  package let preview: Warren_V1_ApplyServicesResponse
  package let findings: [Finding]
  /// The services' specs as the leader would store them.
  let specs: [ServiceSpec]

  init(_ request: Warren_V1_ApplyServicesRequest, paths: [RelativePath], preview: Warren_V1_ApplyServicesResponse)
    throws
  {
    self.request = request
    self.paths = paths
    self.preview = preview
    findings = try [Finding](wire: preview.findings)
    specs = try preview.services.map { try ServiceSpec(wire: $0.spec) }
  }

  /// The request to commit after the upload. The dry run may have let a local file replace an empty copy in a volume.
  /// After the upload that copy is not empty, so this sets `useLocal` on file mounts to keep the leader's decision.
  package var commit: Warren_V1_ApplyServicesRequest {
    var request = request
    for path in preview.resolvedPaths where path.volume.path.isEmpty && path.volume.hasData_p && !path.subpath.isEmpty {
      guard let service = request.intent.services.firstIndex(where: { $0.spec.name == path.serviceName }),
        let index = request.intent.services[service].relativeMounts.firstIndex(where: {
          $0.target == path.target && $0.file
        })
      else { continue }
      request.intent.services[service].relativeMounts[index].useLocal = true
    }
    return request
  }

  var serviceWarnings: [String] {
    findings.filter(\.isServiceWarning).map(\.text) + preview.gaps.map { "\($0.summary); \($0.nextStep)" }
  }

  /// The lines that say where the data will live.
  var dataLines: [String] {
    let volumes = preview.volumes.map { volume in
      let options = VolumeOptions(volume.options)
      let node = volume.nodeID.isEmpty ? "the node where it is first used" : "node \(volume.nodeID)"
      return "volume \(volume.name) is on \(options.isShared ? "\(options.type) \(options.device)" : node)"
    }
    return volumes
      + specs.flatMap { spec in
        spec.task.writableBinds.filter(\.createsSource).map {
          "\(spec.name) writes to \($0.source) of its node, and stays on that node"
        }
      }
  }

  var socketLines: [String] {
    specs.flatMap { spec in
      spec.task.container.options.dockerAPIPaths.map { "\(spec.name) gets Warren's read-only Docker API at \($0)" }
    }
  }
}
