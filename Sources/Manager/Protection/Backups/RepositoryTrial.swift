package import ClusterModel
import ClusterStore
import ManagerCore
import Restic

/// Creates or opens a destination's repositories, and tests access to them from every connected node.
///
/// No other code creates a repository. So if the repository's disk is not mounted, a backup fails instead of creating a
/// second repository.
package struct RepositoryTrial: Sendable {
  package let credentials: BackupCredentials
  package private(set) var nodes: [NodeID] = []
  package private(set) var notes: [String] = []
  /// Whether the repository is on the same file system as this manager's data.
  package private(set) var sharesDisk = false

  /// - Parameter given: the new credentials. Empty fields keep the values of a stored destination.
  package init(_ given: BackupAccess, for destination: BackupDestination, _ context: BackupContext) async throws {
    var access = given
    access.repository = destination.repository
    if let old = try? context.sealer.access(to: destination).owner {
      if access.password.isEmpty { access.password = old.password }
      if access.environment.isEmpty { access.environment = old.environment }
      if access.sshKey.isEmpty { access.sshKey = old.sshKey }
      if access.knownHosts.isEmpty { access.knownHosts = old.knownHosts }
      if access.caCertificates.isEmpty { access.caCertificates = old.caCertificates }
    }
    try access.validate()
    if destination.sealedCredentials.isEmpty { try Self.requireOutsideData(destination, in: context.store.view) }
    do {
      let password = try await Restic.prepare(access, creating: destination.sealedCredentials.isEmpty)
      credentials = BackupCredentials(owner: access, nodePassword: password)
    } catch let error as WarrenError {
      throw WarrenError(error.code, "on \(context.node): \(error)")
    }
    try await tryNodes(context)
    if let obstacle = await Restic(access, .volumes).obstacleToRepairs() {
      notes.append("backups will work, but 'warren backup repair' may not: \(obstacle)")
    }
    sharesDisk = Restic(access, .cluster).sharesDisk(with: context.dataDirectory)
    if sharesDisk {
      notes.append(
        "\(access.repository) is on the same file system as the data of \(context.node); is its disk mounted?")
    }
  }

  /// Throws if the repository is inside a directory that it would back up. Nodes repeat this check, to catch symbolic
  /// links and directories that are added later.
  private static func requireOutsideData(_ destination: BackupDestination, in view: StoreView) throws {
    guard destination.repository.hasPrefix("/") else { return }
    let copied = BackupCoverage(view).covered(by: destination).map(\.item)
    let paths = copied.filter { $0.policy.method != .command && !$0.isImplicit }.compactMap(\.volume.hostPath)
    guard let path = paths.first(where: destination.repository.normalisedPath.isWithin) else { return }
    throw WarrenError(
      .invalidArgument, "\(destination.repository) is inside \(path), which it would back up; choose another directory")
  }

  private mutating func tryNodes(_ context: BackupContext) async throws {
    var reached: [NodeID: any BackupOperations] = [:]
    for node in context.store.view.nodes.sorted(on: \.id) where node.id != context.node {
      guard node.isWorker else {
        notes.append("not tried: manager \(node.id) runs no worker; it needs restic and the repository when it leads")
        continue
      }
      if let reason = node.outdatedReason {
        notes.append("not tried: \(reason)")
        continue
      }
      do { reached[node.id] = try context.operations(on: node.id) } catch { notes.append("not tried: \(error)") }
    }
    nodes = (reached.keys + [context.node]).sorted()
    let access = credentials.node
    let isDirectory = access.repository.hasPrefix("/")
    let failures = await withTaskGroup(of: String?.self) { group in
      for (node, operations) in reached {
        group.addTask {
          do { try await operations.probeRepository(access) } catch {
            let lacksDirectory = isDirectory && (error as? WarrenError)?.code == .notFound
            let advice = lacksDirectory ? "; every node must mount the same directory, or use SFTP or S3" : ""
            return "on \(node): \(error)\(advice)"
          }
          return nil
        }
      }
      var failures: [String] = []
      for await case let failure? in group { failures.append(failure) }
      return failures.sorted()
    }
    guard let first = failures.first else { return }
    throw WarrenError(
      .failedPrecondition, "\(failures.count) of \(nodes.count) nodes cannot use the repository; \(first)")
  }
}
