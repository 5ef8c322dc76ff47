import ClusterModel
import Manifests
import WarrenAPI
import WarrenProto

/// Builds the notes and warnings about local file changes that a deploy uploaded, or that a dry run would upload.
struct SyncMessages {
  private(set) var notes: [String] = []
  private(set) var warnings: [String] = []

  private static let mostNames = 10

  /// - Parameter files: the files on this machine.
  init(_ answer: Warren_V1_SyncFilesResponse, for copy: LocalCopy, files: FileTree, isDryRun: Bool) {
    let report = answer.report
    let volume = "volume \(copy.volume.name)"
    let written = report.written.filter { files[$0]?.kind != .directory }
    for root in copy.roots {
      let path = root.path.origin.path
      let names = { (paths: [String]) in Self.names(paths, below: root) }
      let useLocal = "deploy with --use-local \(path.shellWord)"
      if let names = names(written) {
        notes.append("\(path): \(isDryRun ? "would send" : "sent") \(names) to \(volume)")
      }
      if let names = names(report.removed) {
        notes.append("\(path): \(isDryRun ? "would remove" : "removed") \(names) from \(volume)")
      }
      if let names = names(report.kept) {
        notes.append("\(path): files that were removed here stay in \(volume): \(names); to remove them, \(useLocal)")
      }
      if let conflicts = names(report.conflicts) {
        let others = names(report.changedInCluster).map { ", also of \($0), which only the cluster has changed" } ?? ""
        let changes = names(written + report.removed) == nil ? "local changes" : "some local changes"
        warnings.append(
          "\(path): \(changes) \(isDryRun ? "would not be" : "were not") sent, because \(volume) may have changes "
            + "of its own to: \(conflicts); to send them, \(useLocal), which moves the cluster's versions to the "
            + "trash\(others)")
      }
      if let names = names(report.displaced), isDryRun {
        notes.append("\(path): the cluster's versions of \(names) would go to the trash")
      } else if let names = names(report.displaced), !answer.trashID.isEmpty {
        notes.append(
          "\(path): the cluster's versions of \(names) are in the trash for 7 days; "
            + "to get them back as a volume: warren volume undelete \(answer.trashID)")
      }
    }
    if answer.restartsUsers {
      notes.append(
        "the tasks that use \(volume) \(isDryRun ? "would be" : "are") restarted, "
          + "because a database or a file that is mounted by itself is replaced")
    }
    notes += answer.notes
  }

  /// Lists the paths that lie below `root` for a message, or returns nil if there are none.
  private static func names(_ paths: [String], below root: LocalCopy.Part) -> String? {
    let names = paths.filter { $0.treePaths.contains(root.subpath) }.map { path in
      if path == root.subpath || path == "." { return root.path.origin.path }
      return root.subpath.isEmpty ? path : String(path.dropFirst(root.subpath.count + 1))
    }
    if names.isEmpty { return nil }
    let more = names.count > mostNames ? " and \(names.count - mostNames) more" : ""
    return names.prefix(mostNames).joined(separator: ", ") + more
  }
}
