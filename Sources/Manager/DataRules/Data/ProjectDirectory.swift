import ClusterModel
import ClusterStore
import ManagerCore

/// Keeps services that are down or stopped from starting in another directory, with the data of their earlier one, by
/// accident.
///
/// A fresh checkout of the same project may do that on purpose. A copy of the whole project, or another project of the
/// same name, expects the data in its own directory.
struct ProjectDirectory {
  /// A relative path that could mean either of two directories.
  private struct Doubt {
    let path: String
    let earlier: String
    let local: String
  }

  private var doubts: [Doubt] = []
  private var stack = ""
  private var isStranger = false

  /// - Parameter subpath: where the path is in the record's directory.
  mutating func examine(
    _ use: RelativePathLookup.Use, in record: ClusterVolume, at subpath: String, specs: [ServiceSpec], _ plan: DataPlan,
    _ view: StoreView
  ) {
    let earlier = "\(record.path)/\(subpath)".normalisedPath
    guard record.isPath, record.hasData, record.nodeID == plan.localNode, earlier != use.source,
      record.origin?.project == use.origin.project, let stack = use.spec.stack,
      ([use.spec.name] + record.lastUsers.map(\.service)).compactMap(view.service(named:)).allSatisfy(
        \.control.isStopped)
    else { return }
    let users = view.volumes.flatMap(\.lastUsers).filter { $0.stack == stack }.map(\.service)
    self.stack = stack
    isStranger = !users.isEmpty && !specs.contains { users.contains($0.name) }
    guard isStranger || use.mount.hasUntrackedFiles else { return }
    doubts.append(Doubt(path: record.origin?.path ?? use.origin.path, earlier: earlier, local: use.source))
  }

  /// - Throws: if any path is in doubt, with the command for each choice.
  func requireEvidentData() throws(WarrenError) {
    guard let first = doubts.first else { return }
    let flags = doubts.distinct(by: \.path).map { "--use-local \($0.path.shellWord)" }.joined(separator: " ")
    let moves = doubts.distinct(by: \.path).map { "mv \($0.local.shellWord) \(($0.local + ".unused").shellWord)" }
    let reason = isStranger ? "this project has none of its services" : "\(first.local) has files too"
    let other =
      isStranger
      ? "if this is another project, give it another name with -p NAME"
      : "to keep the earlier data, start the project where it was, or run: \(moves.joined(separator: " && "))"
    throw WarrenError(
      .failedPrecondition,
      "\(first.path) of stack \(stack) was \(first.earlier), and \(reason); nothing was changed; "
        + "to use the files here, add \(flags); \(other)")
  }
}
