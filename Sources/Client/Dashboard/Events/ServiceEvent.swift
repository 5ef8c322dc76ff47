import ClusterModel
import SwiftProtobuf
import WarrenAPI
import WarrenProto

/// The data that a service's page needs in addition to `ObjectsEvent`.
struct ServiceEvent: Encodable {
  struct Revision: Encodable {
    let number: UInt64
    let madeAt: EncodableMessage
    /// The differences from the previous revision.
    let changes: [String]
  }

  let tasks: [EncodableMessage]
  /// Newest first.
  let revisions: [Revision]

  init(_ service: Warren_V1_Service, tasks: [Warren_V1_Task]) throws {
    self.tasks = tasks.map { EncodableMessage($0.withoutSpec) }
    var previous: (spec: ServiceSpec, digest: String?)?
    let oldestFirst = try service.history.reversed().map { revision in
      var spec = try ServiceSpec(wire: service.spec)
      spec.task = try TaskSpec(wire: revision.task)
      let digest = service.imageDigests[revision.number]
      defer { previous = (spec, digest) }
      var changes = try previous.map { try SpecFields.differences($0.spec, spec).map(\.description) } ?? []
      let image = spec.task.container.image
      if let old = previous?.digest, let digest, old != digest, previous?.spec.task.container.image == image {
        changes.insert("image: another \(image) (\(old.prefix(19)) → \(digest.prefix(19)))", at: 0)
      }
      return Revision(number: revision.number, madeAt: EncodableMessage(revision.madeAt), changes: changes)
    }
    revisions = oldestFirst.reversed()
  }
}

extension Warren_V1_Task {
  fileprivate var withoutSpec: Self {
    var task = self
    task.clearSpec()
    for index in task.volumes.indices { task.volumes[index].options = [:] }
    return task
  }
}
