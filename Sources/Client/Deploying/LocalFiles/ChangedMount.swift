package import ClientKit
package import ClusterModel
import CommandKit
import Foundation
package import Manifests
package import WarrenAPI
import WarrenProto

/// A mount of a deploy in which some local files change. Unlike `LocalFileSender`, it knows which, so it also removes
/// deleted files from a copy, and leaves all other files alone.
package struct ChangedMount: Codable, Sendable {
  package let service: String
  let target: String
  /// The mount's source on this machine, without symbolic links.
  let source: String
  /// The absolute paths that change. They are `source` or lie below it.
  package var paths: [String]
  package let isWritable: Bool
  /// The volume that has a copy of the source; nil if the source itself is mounted, or has not been copied yet.
  private(set) var volume: String?
  /// The place of the source in `volume`.
  private(set) var subpath = ""

  /// The mounts that show one of the changed paths. Small read-only ones are left out, since they become configs.
  package static func all(in plan: ApplyPlan, of set: DocumentSet, changed: Set<String>) -> [ChangedMount] {
    set.services.flatMap { service in
      let name = service.spec.name
      let planned = plan.specs.first { $0.name == name }?.task.container
      return service.spec.task.container.mounts.compactMap { mount -> ChangedMount? in
        guard let path = set.hostPath(of: mount), let kind = planned?.mount(at: mount.target)?.kind, kind != .tmpfs
        else { return nil }
        let source = set.overlay.resolve(path)
        var result = ChangedMount(
          service: name, target: mount.target, source: source, paths: changed.filter { $0.isWithin(source) }.sorted(),
          isWritable: !mount.readOnly)
        let copy = plan.preview.resolvedPaths.first {
          $0.serviceName == name && $0.target == mount.target && $0.volume.path.isEmpty
        }
        if let copy, copy.volume.hasData_p {
          result.volume = copy.volume.name
          result.subpath = copy.subpath
        } else if copy != nil {
          // The first copy gets all files.
          result.paths = LocalTree(source, in: set.overlay).items.filter { !$0.isDirectory }.map { source + $0.path }
        }
        return result.paths.isEmpty ? nil : result
      }
    }
  }

  package var isCopy: Bool { volume != nil }

  /// The bytes of the changed files, as `overlay` has them.
  package func size(in overlay: FileOverlay) -> Int {
    paths.compactMap { LocalTree.Item.entry(at: overlay.place(of: $0)) }.reduce(0) { $0 + Int($1.status.st_size) }
  }

  /// The change, with the files as `overlay` has them.
  package func change(in overlay: FileOverlay, on node: NodeID) throws -> MountChange {
    let items = paths.map { path in
      // A file that has become a directory is removed, and its new files are paths of their own.
      let item = LocalTree.Item.entry(at: overlay.place(of: path)).flatMap { $0.isDirectory ? nil : $0 }
      return (String(path.dropFirst(source.count).drop { $0 == "/" }), item)
    }
    let snapshot = try LocalSnapshot(changing: Dictionary(items) { $1 })
    var change = MountChange(service: service, target: target, node: node)
    change.sync = snapshot.sync
    change.contents = snapshot.bytes(of: snapshot.sync.contents)
    change.isNew = FileOverlay.fileType(at: source) == nil
    return change
  }

  /// The paths whose version in the copy is neither the one that was last sent, nor the new one.
  package func conflicts(
    in overlay: FileOverlay, _ client: WarrenClient, _ options: ClientSettings
  ) async throws -> [String] {
    guard let volume else { return [] }
    var sync = try change(in: overlay, on: "").sync(at: subpath)
    sync.isDryRun = true
    sync.contents = []
    let displaced = try await client.syncFiles(sync, to: volume, options.streamOptions).report.displaced
    return displaced.map { (source + "/" + $0.dropFirst(subpath.count)).normalisedPath }
  }

  /// Makes the copy have this machine's version of the paths. Its own changes to them go to the trash.
  package func send(_ client: WarrenClient, _ options: ClientSettings) async throws {
    guard let volume else { return }
    let change = try change(in: .none, on: "")
    let answer = try await client.syncFiles(
      change.sync(at: subpath), contents: change.contents, to: volume, options.streamOptions)
    Terminal.notes(answer.notes)
    if answer.trashID.isEmpty { return }
    Terminal.notes([
      "the versions of \(answer.report.displaced.abridgedList) that volume \(volume) had are in the trash for up to 7 "
        + "days; to get them back as a volume: warren volume undelete \(answer.trashID)"
    ])
  }
}
