package import ClusterModel
import SwiftProtobuf
package import WarrenProto

extension Assignment {
  /// In messages of about so many bytes each, in order; the last one says that it is the last.
  package func wire(partBytes limit: Int = 1 << 20) throws -> [Warren_V1_AssignmentPart] {
    var parts: [Warren_V1_AssignmentPart] = []
    var part = Warren_V1_AssignmentPart.with { $0.complete = isComplete }
    var bytes = 0
    func makeRoom(for size: Int) {
      if bytes > 0, bytes + size > limit {
        part.more = true
        parts.append(part)
        part = .with { $0.complete = isComplete }
        bytes = 0
      }
      bytes += size
    }
    for secret in secrets.updated {
      makeRoom(for: secret.data?.count ?? 0)
      part.updatedSecrets.append(secret.wire)
    }
    for id in secrets.removed {
      makeRoom(for: id.rawValue.utf8.count)
      part.removedSecrets.append(id.rawValue)
    }
    for record in network.updated {
      let message = record.wire
      makeRoom(for: (try message.serializedBytes() as [UInt8]).count)
      part.updatedNetwork.append(message)
    }
    for id in network.removed {
      makeRoom(for: id.utf8.count)
      part.removedNetwork.append(id)
    }
    for record in ingress.updated {
      let message = record.wire
      makeRoom(for: (try message.serializedBytes() as [UInt8]).count)
      part.updatedIngress.append(message)
    }
    part.removedIngress = ingress.removed
    for record in catalog.updated {
      let message = record.wire
      makeRoom(for: (try message.serializedBytes() as [UInt8]).count)
      part.updatedCatalog.append(message)
    }
    for id in catalog.removed {
      makeRoom(for: id.utf8.count)
      part.removedCatalog.append(id)
    }
    for plan in backups.updated {
      let message = plan.wire
      makeRoom(for: (try message.serializedBytes() as [UInt8]).count)
      part.updatedBackups.append(message)
    }
    part.removedBackups = backups.removed
    for plan in standbys.updated {
      let message = plan.wire
      makeRoom(for: (try message.serializedBytes() as [UInt8]).count)
      part.updatedStandbys.append(message)
    }
    part.removedStandbys = standbys.removed
    for task in tasks.updated {
      let message = task.wire
      makeRoom(for: (try message.serializedBytes() as [UInt8]).count)
      part.updated.append(message)
    }
    for id in tasks.removed {
      makeRoom(for: id.rawValue.utf8.count)
      part.removed.append(id.rawValue)
    }
    return parts + [part]
  }
}

/// Puts assignments together again from their parts.
package struct AssignmentAssembly: Sendable {
  /// What the parts so far add up to; nil before the first.
  private var partial: Assignment?

  package init() {}

  /// The assignment whose last part this is; nil when there is more to come.
  /// - Throws: `invalidArgument` for a part that does not fit those before it, or a task that this version cannot read.
  package mutating func add(_ part: Warren_V1_AssignmentPart) throws(WarrenError) -> Assignment? {
    if let partial, partial.isComplete != part.complete {
      throw WarrenError(.invalidArgument, "the parts of an assignment do not fit together; the manager may be damaged; look at its log")
    }
    var assignment = partial.take() ?? Assignment()
    assignment.isComplete = part.complete
    for secret in part.updatedSecrets { assignment.secrets.updated.append(try NodeSecret(wire: secret)) }
    assignment.secrets.removed += part.removedSecrets.map { SecretValue.ID($0) }
    assignment.network.updated += part.updatedNetwork.compactMap(NetworkRecord.init(wire:))
    assignment.network.removed += part.removedNetwork
    assignment.ingress.updated += part.updatedIngress.compactMap(IngressRecord.init(wire:))
    assignment.ingress.removed += part.removedIngress
    assignment.catalog.updated += part.updatedCatalog.compactMap(CatalogRecord.init(wire:))
    assignment.catalog.removed += part.removedCatalog
    for plan in part.updatedBackups { assignment.backups.updated.append(try BackupPlan(wire: plan)) }
    assignment.backups.removed += part.removedBackups
    for plan in part.updatedStandbys { assignment.standbys.updated.append(try StandbyPlan(wire: plan)) }
    assignment.standbys.removed += part.removedStandbys
    for task in part.updated { assignment.tasks.updated.append(try ClusterTask(wire: task)) }
    assignment.tasks.removed += part.removed.map { TaskID($0) }
    guard part.more else { return assignment }
    partial = assignment
    return nil
  }
}
