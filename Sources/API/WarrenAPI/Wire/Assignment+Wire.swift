package import ClusterModel
import SwiftProtobuf
package import WarrenProto

extension Assignment {
  /// Splits the assignment into messages of about `limit` bytes. All but the last have `more` set.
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
    func append<Item: Message>(_ messages: [Item], to list: WritableKeyPath<Warren_V1_AssignmentPart, [Item]>) throws {
      for message in messages {
        makeRoom(for: (try message.serializedBytes() as [UInt8]).count)
        part[keyPath: list].append(message)
      }
    }
    func append(ids: [String], to list: WritableKeyPath<Warren_V1_AssignmentPart, [String]>) {
      for id in ids {
        makeRoom(for: id.utf8.count)
        part[keyPath: list].append(id)
      }
    }
    for secret in secrets.updated {
      makeRoom(for: secret.data?.count ?? 0)
      part.updatedSecrets.append(secret.wire)
    }
    append(ids: secrets.removed.map(\.rawValue), to: \.removedSecrets)
    try append(network.updated.map(\.wire), to: \.updatedNetwork)
    append(ids: network.removed, to: \.removedNetwork)
    try append(ingress.updated.map(\.wire), to: \.updatedIngress)
    part.removedIngress = ingress.removed
    try append(catalog.updated.map(\.wire), to: \.updatedCatalog)
    append(ids: catalog.removed, to: \.removedCatalog)
    try append(backups.updated.map(\.wire), to: \.updatedBackups)
    part.removedBackups = backups.removed
    try append(standbys.updated.map(\.wire), to: \.updatedStandbys)
    part.removedStandbys = standbys.removed
    try append(tasks.updated.map(\.wire), to: \.updated)
    append(ids: tasks.removed.map(\.rawValue), to: \.removed)
    return parts + [part]
  }
}

/// Reassembles assignments from their parts.
package struct AssignmentAssembly: Sendable {
  /// The assignment so far; nil before its first part.
  private var partial: Assignment?

  package init() {}

  /// Adds one message of a worker's assignment. Returns the whole assignment after the last message, otherwise nil.
  /// - Throws: `invalidArgument` if the message contradicts earlier ones, or has a task that this version cannot read.
  package mutating func add(_ part: Warren_V1_AssignmentPart) throws(WarrenError) -> Assignment? {
    if let partial, partial.isComplete != part.complete {
      throw WarrenError(
        .invalidArgument, "the parts of an assignment do not fit together; the manager may be damaged; check its log")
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
