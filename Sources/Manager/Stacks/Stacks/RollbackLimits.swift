package import ClusterModel
package import ClusterStore
import ManagerCore

/// Says which files a rollback does not revert, and that it pauses deploys from git. With a mount such as `.:/code`,
/// the old image runs the new code.
package enum RollbackLimits {
  /// - Parameter withData: whether the rollback also restores an update's copy, which may hold tracked files.
  package static func findings(ofStack name: String, withData: Bool = false, in view: StoreView) -> [Finding] {
    let specs = view.services(ofStack: name).filter { !$0.deleting }.map(\.spec)
    let checkout = view.stack(name).flatMap { StackSources.follower(of: $0, in: view) }?.checkout
    let tracked = checkout.map { mounts(in: $0, of: specs, withData: withData, view) } ?? []
    return uploads(among: view.volumes, mountedBy: specs) + tracked
      + (specs.first.map { pause(by: $0, in: view) } ?? [])
  }

  /// The note that the rollback of a service, or of its stack, holds a followed stack.
  package static func pause(by spec: ServiceSpec, in view: StoreView) -> [Finding] {
    guard let stack = spec.stack.flatMap(view.stack), let source = stack.source,
      StackSources.follower(of: stack, in: view) != nil
    else { return [] }
    let text =
      "a rollback pauses the deploys of stack \(stack.name) from git; to resume them: "
      + StackSources.resumption(ofStack: stack.name, from: source)
    return [Finding(.dataKept, ObjectName(.service, spec.name), text: text)]
  }

  package static func uploads(among volumes: some Sequence<ClusterVolume>, mountedBy specs: [ServiceSpec]) -> [Finding]
  {
    let mounted = Set(specs.flatMap(\.task.namedVolumes).map(\.source))
    return volumes.filter { !$0.isPath && mounted.contains($0.name) }.compactMap { volume in
      guard let path = volume.origin?.path, !path.isEmpty else { return nil }
      let text =
        "files that deploys sent from \(path) (volume \(volume.name)) are not rolled back; "
        + "to send the earlier ones, deploy from a checkout that has them"
      return Finding(.dataKept, ObjectName(.volume, volume.name), text: text)
    }
  }

  private static func mounts(in checkout: String, of specs: [ServiceSpec], withData: Bool, _ view: StoreView)
    -> [Finding]
  {
    let users = specs.filter { spec in
      spec.task.container.mounts.contains { mount in
        let path = mount.kind == .bind ? mount.source : view.volume(named: mount.source)?.hostPath
        return path?.isWithin(checkout) == true
      }
    }
    guard let first = users.first else { return [] }
    let effect = withData ? "are rolled back only if they are in a copy" : "are not rolled back"
    let text = "mounted files that git tracks \(effect); to keep an earlier one, revert its commit"
    return [Finding(.dataKept, ObjectName(.service, first.name), text: text)]
  }
}
