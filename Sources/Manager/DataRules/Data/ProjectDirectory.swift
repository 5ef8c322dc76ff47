import ClusterModel
import ClusterStore
import ManagerCore

/// Keeps a project that is down from starting in another directory, with the data of its earlier one, by accident.
///
/// A fresh checkout of the same project may do that on purpose. A copy of the whole project, or another project of the
/// same name, expects the data in its own directory.
enum ProjectDirectory {
  /// - Parameter subpath: where the path is in the record's directory.
  static func requireEvidentData(
    of use: RelativePathLookup.Use, in record: ClusterVolume, at subpath: String, specs: [ServiceSpec],
    _ plan: DataPlan,
    _ view: StoreView
  ) throws(WarrenError) {
    let earlier = "\(record.path)/\(subpath)".normalisedPath
    guard record.isPath, record.hasData, record.nodeID == plan.localNode, earlier != use.source,
      record.origin?.project == use.origin.project, let stack = use.spec.stack,
      view.services(ofStack: stack).allSatisfy(\.isDormant)
    else { return }
    let users = view.volumes.flatMap(\.lastUsers).filter { $0.stack == stack }.map(\.service)
    let isStranger = !users.isEmpty && !specs.contains { users.contains($0.name) }
    guard isStranger || use.mount.hasUntrackedFiles else { return }
    let path = record.origin?.path ?? use.origin.path
    let reason = isStranger ? "this project has none of its services" : "\(use.source) has files too"
    let other =
      isStranger
      ? "if this is another project, give it another name with -p NAME"
      : "to keep using \(earlier), start the project where it was, or run: mv \(use.source.shellWord) \((use.source + ".unused").shellWord)"
    throw WarrenError(
      .failedPrecondition,
      "\(use.origin.path) of stack \(stack) was \(earlier), and \(reason); nothing was changed; "
        + "to use \(use.source), add --use-local \(path.shellWord); \(other)")
  }
}
