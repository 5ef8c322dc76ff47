import ClusterModel
import Foundation
import Manifests
import ProgramSupport

/// Adds the files of a build context that git does not track to the export, so that a pass builds what a deploy by hand
/// would. They become hard links where that is possible.
struct UntrackedFiles {
  let tree: LiveTree
  let export: String
  /// The paths that no build gets: mounts, the files that stacks read, and all that a container could have written.
  let withheld: [String]

  /// - Parameter directory: a directory of the commit, by its path in the checkout.
  /// - Returns: the paths that were left out.
  func add(in directory: String) throws -> [String] {
    guard directory.realPath == directory, FileOverlay.fileType(at: directory) == S_IFDIR else { return [] }
    guard let names = try? FileManager.default.contentsOfDirectory(atPath: directory) else { return [directory] }
    var left: [String] = []
    for name in names {
      let path = "\(directory)/\(name)"
      guard tree.tracked[path] == nil, tree.pending[path] == nil, let type = FileOverlay.fileType(at: path) else {
        continue
      }
      let exported = "\(export)/\(tree.git.checkout.name(of: path))"
      let isExported = FileOverlay.fileType(at: exported) != nil
      if [".git", ".env"].contains(name) || withheld.contains(where: path.isWithin) {
        if !isExported { left.append(path) }
      } else if type == S_IFDIR {
        left += try add(in: path)
      } else if !isExported, [S_IFREG, S_IFLNK].contains(type) {
        try FileManager.default.createDirectory(
          atPath: ApplyFiles.directory(of: exported), withIntermediateDirectories: true)
        if type == S_IFREG, access(path, R_OK) != 0 {
          left.append(path)
        } else if link(path, exported) != 0 {
          try FileManager.default.copyItem(atPath: path, toPath: exported)
        }
      }
    }
    return left
  }
}
