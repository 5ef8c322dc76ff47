import AccessControl
import ClusterModel
import ClusterStore
import DataRules
import Dispatching
package import GRPCCore
import Protection
import SwiftProtobuf
import WarrenAPI
package import WarrenProto

extension ManagerAPI {
  package func putBackupDestination(
    request: Warren_V1_PutBackupDestinationRequest, context: ServerContext
  ) async throws -> Warren_V1_PutBackupDestinationResponse {
    let method = "PutBackupDestination"
    var response = Warren_V1_PutBackupDestinationResponse()
    if try await store.update({ try $0.outcome(of: method, requestID: request.requestID) == nil }) {
      let draft = try BackupDestination(request, in: store.view)
      let trial: RepositoryTrial? = try await context.whileConnected {
        if request.update, !request.hasAccess { return nil }
        return try await RepositoryTrial(BackupAccess(wire: request.access), for: draft, try backupContext())
      }
      try await once(method, request.requestID) { transaction in
        var destination = try BackupDestination(request, in: transaction.view)
        if let trial { destination.sealedCredentials = try sealer.seal(trial.credentials, in: transaction.view) }
        try BackupRecords.store(destination, sharesDisk: trial?.sharesDisk, in: &transaction)
        return destination.id.rawValue
      }
      response.triedNodes = trial?.nodes.map(\.rawValue) ?? []
      response.notes = trial?.notes ?? []
    }
    let view = store.view
    response.status = BackupStatus(of: try view.findBackupDestination(request.name), in: view, now: store.now()).wire
    return response
  }

  package func deleteBackupDestination(
    request: Warren_V1_DeleteBackupDestinationRequest, context: ServerContext
  ) async throws -> Warren_V1_DeleteBackupDestinationResponse {
    try await once("DeleteBackupDestination", request.requestID) { transaction in
      let destination = try transaction.view.findBackupDestination(request.name)
      try transaction.remove(destination)
      return destination.id.rawValue
    }
    return .init()
  }

  package func listBackups(
    request: Warren_V1_ListBackupsRequest, context: ServerContext
  ) async throws -> Warren_V1_ListBackupsResponse {
    let view = try await currentView()
    let all = view.backupDestinations.sorted(on: \.name)
    return .with { $0.destinations = all.map { BackupStatus(of: $0, in: view, now: store.now()).wire } }
  }

  package func listBackupSnapshots(
    request: Warren_V1_BackupSelection, response: RPCWriter<Warren_V1_BackupSnapshot>, context: ServerContext
  ) async throws {
    let destinations = try await currentView().findBackupDestinations(request.destination)
    // A deleted volume may still have backups, so use the requested name as it is if no volume matches.
    let name = request.volume.isEmpty ? "" : try store.view.volumeIfAny(request.volume)?.backupName ?? request.volume
    try await context.whileConnected {
      for destination in destinations {
        let repository = BackupRepository(destination, try backupContext())
        let listing: (snapshots: [BackupSnapshot], unreadable: [String])
        do { listing = try await repository.listing() } catch let error as WarrenError {
          guard let other = destinations.first(where: { $0.id != destination.id }) else { throw error }
          throw WarrenError(error.code, "\(error.message), or list another with --destination \(other.name)")
        }
        // The volume and stack of an unreadable snapshot are unknown, so such a snapshot is listed regardless of the
        // filters.
        for id in listing.unreadable {
          try await response.write(
            .with {
              $0.id = id
              $0.destination = destination.name
              $0.kind = "unreadable"
            })
        }
        for snapshot in listing.snapshots {
          guard ["", snapshot.name].contains(name), ["", snapshot.stack].contains(request.stack) else { continue }
          try await response.write(snapshot.wire(at: destination.name))
        }
      }
    }
  }

  package func runBackup(
    request: Warren_V1_BackupSelection, response: RPCWriter<Warren_V1_BackupProgress>, context: ServerContext
  ) async throws {
    let runs = try BackupRun.select(
      destination: request.destination, volume: request.volume, stack: request.stack, in: try await currentView())
    try await context.whileConnected { [audit] in
      try await withThrowingDiscardingTaskGroup { group in
        for run in runs {
          group.addTask {
            let failed = try await run.perform(try backupContext()) { progress in
              try await response.write(progress.wire(at: run.destination.name))
            }
            if !failed.isEmpty { audit?.noteFailure() }
          }
        }
      }
    }
  }

  func backupContext() throws(WarrenError) -> BackupContext {
    if let backups { return backups }
    throw WarrenError(.failedPrecondition, "this manager was started without backups; ask another manager")
  }
}
