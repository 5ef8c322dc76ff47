import ClusterModel
import ClusterStore
import ManagerCore

/// Decides which of a checkpoint's volumes and paths stay as they are in a rollback with data. Pure.
struct RollbackChoice {
  private let request: RestoreRequest.Rollback
  private let stack: String
  private let view: StoreView
  private let uncopied: UncopiedData

  /// - Throws: if the request names data that the stack does not write.
  init(_ request: RestoreRequest.Rollback, from checkpoint: DataCheckpoint, ofStack stack: String, in view: StoreView)
    throws
  {
    self.request = request
    self.stack = stack
    self.view = view
    uncopied = UncopiedData(ofStack: stack, in: view)
    let names = checkpoint.copies.map(\.volume)
    let copied = view.volumes.filter { names.contains($0.name) }
    let uncovered = view.volumes.filter { checkpoint.uncovered.contains($0.backupName) }
    try UncopiedData.require(request.kept + request.replaced, among: copied + uncovered, ofStack: stack)
    if let record = uncovered.first(where: { $0.isNamed(among: request.replaced, inStack: stack) }) {
      throw WarrenError(
        .failedPrecondition, "\(record.pathOrName) has no copy; nothing was changed; leave it out of --replace")
    }
  }

  /// Nil if the record's data returns.
  func reasonToKeep(_ record: ClusterVolume) -> String? {
    if record.isNamed(among: request.kept, inStack: stack) { return "--keep names it" }
    if record.isNamed(among: request.replaced, inStack: stack) { return nil }
    let reason = uncopied.reasons[record.id] ?? foreignContent(of: record).map { "it also holds \($0)" }
    return reason.map { "\($0); to return to its copy too, add --replace \(record.pathOrName.shellWord)" }
  }

  /// Warnings about data that is left out, but returns with a path that contains it.
  func libraries(within records: [ClusterVolume]) -> [String] {
    uncopied.reasons.keys.compactMap(view.volume).sorted(on: \.backupName).compactMap { library in
      records.first { $0.id != library.id && library.isInside($0) }.map {
        "\(library.backupName) is left out of copies, but returns with \($0.backupName), which contains it"
      }
    }
  }

  /// Names something in the record's directory that is not the stack's data.
  private func foreignContent(of record: ClusterVolume) -> String? {
    guard let path = record.hostPath else { return nil }
    if let backup = view.backupDestinations.first(where: {
      $0.repository.hasPrefix("/") && $0.repository.isWithin(path)
    }) {
      return "the backups of \(backup.name)"
    }
    if projectDirectories(on: record.nodeID).contains(where: { $0.isWithin(path) }) { return "the project itself" }
    let running = view.tasks.filter { task in
      task.nodeID == record.nodeID && task.isMeantToRun && view.service(task.serviceID)?.spec.stack != stack
        && task.spec.writtenPaths.contains { $0.isWithin(path) }
    }
    // A stack that is down has no tasks, and its data is known by its records.
    let down = view.volumes.filter { $0.isInside(record) && $0.id != record.id }.flatMap(\.lastUsers).filter {
      $0.stack != stack && view.service(named: $0.service) == nil
    }
    return (running.map(\.serviceName) + down.map(\.service)).min().map { "data of \($0)" }
  }

  /// Where the stack's Compose files are, as far as its relative paths tell.
  private func projectDirectories(on node: NodeID?) -> [String] {
    view.volumes.filter { $0.isPath && $0.nodeID == node && $0.origin?.project == stack }.compactMap { record in
      guard let parts = record.origin?.path.split(separator: "/"), let first = parts.first else { return nil }
      if parts.allSatisfy({ $0 == "." || $0 == ".." }) { return record.path }
      return first == "."
        ? "/" + record.path.split(separator: "/").dropLast(parts.count - 1).joined(separator: "/") : nil
    }
  }
}
