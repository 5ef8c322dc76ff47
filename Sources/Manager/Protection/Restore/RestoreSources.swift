package import ClusterModel
package import ClusterStore
import DataRules
package import ManagerCore
import Restic

package struct RestoreSources: Sendable {
  package struct Listing: Sendable {
    var snapshots: [BackupSnapshot] = []
    /// The destination of each snapshot, by the snapshot's id.
    var destinations: [String: BackupDestination] = [:]
    /// The destinations that could be read.
    var read: [BackupDestination.ID] = []
    /// The ids of the snapshots whose snapshot file in the repository cannot be read.
    var unreadable: [String] = []
    /// An error for each destination that could not be read.
    var errors: [WarrenError] = []
    /// Which nodes have files at the paths with an implicit backup. See `ImplicitData`.
    var survey = DataSurvey()

    var warnings: [Finding] { errors.map { Finding(.dataLeftBehind, ObjectName(.volume, ""), text: $0.message) } }
  }

  /// Returns the credentials for a destination, with the password that nodes use.
  let access: @Sendable (BackupDestination) throws -> BackupAccess
  let snapshots: @Sendable (BackupAccess) async throws -> Restic.Listing

  /// - Throws: when no destination can be read.
  package func list(for request: RestoreRequest, in view: StoreView) async throws -> Listing {
    let destinations =
      request.destination.isEmpty
      ? Array(view.backupDestinations) : [try view.findBackupDestination(request.destination)]
    if destinations.isEmpty {
      throw WarrenError(.notFound, "the cluster has no backup destination; to add one, see 'warren backup add --help'")
    }
    var listing = Listing()
    for (destination, result) in await read(destinations) {
      do {
        let found = try result.get()
        listing.read.append(destination.id)
        listing.unreadable += found.unreadable
        for snapshot in found.snapshots where listing.destinations[snapshot.id] == nil {
          listing.snapshots.append(snapshot)
          listing.destinations[snapshot.id] = destination
        }
      } catch let error as WarrenError {
        // Do not use the code `unavailable`: clients and operations would treat it as a change of leader, and retry.
        let message = "backup destination \(destination.name) cannot be read; \(error.message)"
        listing.errors.append(WarrenError(.failedPrecondition, message))
      }
    }
    if listing.errors.count == destinations.count, let error = listing.errors.first { throw error }
    return listing
  }

  /// Lists the destinations in parallel. The results are sorted by name.
  private func read(_ destinations: [BackupDestination]) async -> [(
    BackupDestination, Result<Restic.Listing, any Error>
  )] {
    await withTaskGroup(of: (BackupDestination, Result<Restic.Listing, any Error>).self) { group in
      for destination in destinations {
        group.addTask {
          do { return (destination, .success(try await snapshots(try access(destination)))) } catch {
            return (destination, .failure(error))
          }
        }
      }
      return await group.reduce(into: []) { $0.append($1) }.sorted { $0.0.name < $1.0.name }
    }
  }
}

extension RestoreSources {
  package init(sealer: SecretSealer) {
    self.init(
      access: { try sealer.access(to: $0).node }, snapshots: { try await Restic($0, .volumes).reachableListing() })
  }
}
