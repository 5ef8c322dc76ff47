package import ClusterModel
import ClusterSecurity
import ClusterStore
import ManagerCore
import NIOConcurrencyHelpers
import NodeMembership
import Protection
import Restic
import WarrenAPI

/// The repository that `cluster restore --from` reads.
package struct RestoreRepository: Sendable {
  private let access: BackupAccess
  /// The point in time to restore to. Later snapshots are ignored.
  package var at: Timestamp?
  /// The cluster to restore, needed if the repository holds the backups of several clusters.
  package var cluster: ClusterID?
  /// An ID prefix that selects the snapshot of the cluster state. Unlike `at`, it has no effect on volume snapshots.
  package var state: String?
  /// Whether the workers have survived; nil if the user has not said so.
  package var keepsWorkers: Bool?

  package init(_ access: BackupAccess) { self.access = access }

  func readState() async throws -> Backup {
    let restic = Restic(access, .cluster)
    let listing = try await restic.reachableListing()
    let snapshot = try choose(among: listing.snapshots)
    if at == nil, state == nil, let id = listing.unreadable.first {
      throw WarrenError(
        .failedPrecondition,
        "snapshot \(id.prefix(8)) of \(restic.repository) cannot be read, and may be the newest state; "
          + "\(Self.advice(toRestore: snapshot))")
    }
    let reader = NIOLockedValueBox(BackupReader("snapshot \(snapshot.id.prefix(8))", keepsState: true))
    do {
      try await restic.dump(snapshot) { piece in try reader.withLockedValue { try $0.add(piece) } }
    } catch let error as WarrenError where error.cause is RepositoryDamage {
      throw Self.damaged(error, at: snapshot, among: listing.snapshots)
    }
    return try reader.withLockedValue { try $0.finish() }
  }

  /// Changes the restored state in `view`, so that the cluster restores its volumes from this repository at start.
  /// - Returns: notes for the user about what happens next and what remains to be done.
  func prepare(
    _ view: inout StoreView, before: StoreView, on node: ClusterNode, keys: SealingKeyring
  ) async throws -> [String] {
    if keepsWorkers == nil { try MachineLoss.requireNoWorkerWithData(in: before) }
    let destination = try await destination(in: view, sealer: SecretSealer { keys })
    view.rewrite(destination)
    var request = RestoreRequest(.lost)
    request.at = at
    // If this destination belongs to one stack, do not limit the restore to it: other stacks back up elsewhere.
    if destination.stack.isEmpty { request.destination = destination.name }
    let loss = MachineLoss(node: node, keepsWorkers: keepsWorkers == true, request: request)
    try loss.requireNoReplacedStandby(in: before)
    view = loss(view, before: before)
    let lost = view.volumes.filter { $0.hold == .lost }
    let unread = view.backupDestinations.filter { !request.destination.isEmpty && $0.id != destination.id }
    let images = view.images.filter { ImageBackups.sources(of: $0, in: view).isEmpty }.map(\.id.rawValue).sorted()
    let lists: KeyValuePairs = [
      "Takes the place of": loss.predecessor(in: before).map { [$0.id.rawValue] } ?? [],
      "Data to restore after the start": lost.map(\.name).sorted(),
      "Paths whose disks must be mounted before the start": Set(lost.compactMap(\.hostPath)).sorted(),
      "Destinations that are not read, and may have newer data": unread.map(\.name).sorted(),
      "Services that need another node": loss.excludedServices(in: view),
      "Images to load or build again": keepsWorkers == true ? [] : images,
    ]
    return lists.filter { !$0.value.isEmpty }.map { "\($0.key): \($0.value.joined(separator: ", "))" }
  }

  private static func damaged(
    _ error: WarrenError, at snapshot: BackupSnapshot, among snapshots: [BackupSnapshot]
  ) -> WarrenError {
    let older = snapshots.last { $0.kind == .state && $0.cluster == snapshot.cluster && $0.time < snapshot.time }
    let other = older.map(advice(toRestore:)) ?? "it has no older state; use another destination"
    let index = "run 'restic rebuild-index' on it, and then this again; if that does not help: "
    let concernsIndex = (error.cause as? RepositoryDamage)?.concernsIndex == true
    return WarrenError(.dataLoss, "\(error); \(concernsIndex ? index : "")\(other)")
  }

  private static func advice(toRestore state: BackupSnapshot) -> String {
    "to restore the state of \(state.time.inWholeSeconds) with the newest data, use --state \(state.shortID)"
  }

  /// - Parameter snapshots: oldest first.
  private func choose(among snapshots: [BackupSnapshot]) throws(WarrenError) -> BackupSnapshot {
    var newest: [ClusterID: BackupSnapshot] = [:]
    for snapshot in snapshots where snapshot.kind == .state && snapshot.isUsable(at: at) {
      guard snapshot.id.hasPrefix(state ?? "") else { continue }
      if cluster == nil || snapshot.cluster == cluster { newest[snapshot.cluster] = snapshot }
    }
    if newest.count == 1, let snapshot = newest.values.first { return snapshot }
    if newest.isEmpty {
      throw WarrenError(
        .notFound,
        "\(access.repository) has no such backup of a cluster's state; check --at, --state and --cluster against "
          + "'restic snapshots' of \(Restic(access, .cluster).repository)")
    }
    let clusters = newest.values.sorted { $0.time > $1.time }.map { "\($0.cluster) (\($0.time.wire.rfc3339))" }
    throw WarrenError(
      .invalidArgument,
      "\(access.repository) has the backups of several clusters: \(clusters.joined(separator: ", ")); "
        + "choose one with --cluster")
  }

  /// Returns the cluster's backup destination for this repository, with the location and credentials updated in case
  /// they changed. The destination is identified by the nodes' restic password, which is derived from the master key.
  private func destination(in view: StoreView, sealer: SecretSealer) async throws -> BackupDestination {
    var password = try await Restic(access, .cluster).derivedPassword()
    let same = view.backupDestinations.filter { (try? sealer.access(to: $0))?.node.password == password }
    let known = same.first { $0.repository == access.repository } ?? same.min { $0.name < $1.name }
    if known == nil { password = try await Restic.prepare(access, creating: false) }
    let id = BackupDestination.ID.random()
    var destination = known ?? BackupDestination(id: id, name: "restored-\(id.rawValue.prefix(6))", repository: "")
    if known == nil { destination.meta.createdAt = .now }
    destination.repository = access.repository
    let credentials = BackupCredentials(owner: access, nodePassword: password)
    // Check that the location also has the volume repository, or the restore would fail only after the start.
    _ = try await Restic(credentials.node, .volumes).reachableListing()
    destination.sealedCredentials = try sealer.seal(credentials, in: view)
    return destination
  }
}
