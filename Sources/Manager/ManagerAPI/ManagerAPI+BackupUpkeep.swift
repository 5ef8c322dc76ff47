import AccessControl
import ClusterModel
import ClusterStore
import Dispatching
package import GRPCCore
import ManagerCore
import Protection
import SwiftProtobuf
import WarrenAPI
package import WarrenProto

extension ManagerAPI {
  package func checkBackups(
    request: Warren_V1_CheckBackupsRequest, response: RPCWriter<Warren_V1_BackupProgress>, context: ServerContext
  ) async throws {
    let destinations = try await currentView().findBackupDestinations(request.destination)
    try await context.whileConnected { [audit] in
      for destination in destinations {
        var progress = BackupProgress(destination.repository, step: "checking")
        try await response.write(progress.wire(at: destination.name))
        let repository = BackupRepository(destination, try backupContext())
        progress.result = try await repository.check(readingData: request.readData)
        progress.step = "checked"
        if progress.result?.error != "" { audit?.noteFailure() }
        try await response.write(progress.wire(at: destination.name))
      }
    }
  }

  package func repairBackups(
    request: Warren_V1_RepairBackupsRequest, response: RPCWriter<Warren_V1_BackupProgress>, context: ServerContext
  ) async throws {
    let destination = try await currentView().findBackupDestination(request.destination)
    if !request.dryRun { _ = try await viewWithoutReaders() }
    let name = destination.name
    try await context.whileConnected { [audit] in
      let repair = BackupRepair(destination, try backupContext()) { event in
        let message = event.wire(at: name)
        if !message.result.error.isEmpty { audit?.noteFailure() }
        try await response.write(message)
      }
      try await repair.run(isDryRun: request.dryRun)
    }
  }

  package func pruneBackups(
    request: Warren_V1_PruneBackupsRequest, response: RPCWriter<Warren_V1_BackupSnapshot>, context: ServerContext
  ) async throws {
    let destinations = try await viewWithoutReaders().findBackupDestinations(request.destination)
    try await context.whileConnected {
      for destination in destinations {
        let repository = BackupRepository(destination, try backupContext())
        let pruned = request.dryRun ? nil : try await repository.prune(always: true)
        let snapshots = if let pruned { pruned.removed } else { try await repository.expiredSnapshots() }
        for snapshot in snapshots.sorted(on: \.time) { try await response.write(snapshot.wire(at: destination.name)) }
        guard let error = pruned?.result.error, !error.isEmpty else { continue }
        throw WarrenError(.failedPrecondition, "backup \(destination.name) was not pruned \(error)")
      }
    }
  }

  package func startDrills(
    request: Warren_V1_StartDrillsRequest, context: ServerContext
  ) async throws -> Warren_V1_StartDrillsResponse {
    let operations = try await start("StartDrills", requestID: request.requestID) {
      try Drills.start(stack: request.stack, destination: request.destination, now: store.now(), in: &$0)
    }
    return .with { $0.operations = operations }
  }

  /// Returns the current view. Throws while a restore or a drill is running, since that operation may need the data
  /// that the caller is about to remove.
  private func viewWithoutReaders() async throws -> StoreView {
    let view = try await currentView()
    if let reader = view.operationReadingBackups { throw reader.busyError }
    return view
  }
}

extension BackupRepair.Event {
  fileprivate func wire(at destination: String) -> Warren_V1_BackupProgress {
    switch self {
    case .progress(let progress):
      return progress.wire(at: destination)
    case .change(let text):
      var message = BackupProgress("repository", step: "damage found").wire(at: destination)
      message.change = text
      return message
    case .damaged(let snapshot):
      var message = BackupProgress(snapshot.name, step: "damaged").wire(at: destination)
      message.damaged = snapshot.wire(at: destination)
      message.damaged.damaged = true
      return message
    }
  }
}
