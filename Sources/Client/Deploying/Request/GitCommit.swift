import ChildProcess
import ClusterModel
import Foundation

/// Asks git about a project's files.
package enum GitCommit {
  /// Returns the short commit id, followed by `-dirty` if tracked files in the directory have changed. Returns an empty
  /// string if git cannot tell.
  static func of(directory: String) async -> String {
    guard checkout(containing: directory) != nil else { return "" }
    // `--no-optional-locks` stops git from rewriting the index, which under sudo would leave it owned by root.
    // https://git-scm.com/docs/git-status#_porcelain_format_version_2
    let arguments = [
      "-C", directory, "-c", "core.fsmonitor=false", "--no-optional-locks", "status", "--porcelain=v2", "--branch",
      "--untracked-files=normal", ".",
    ]
    guard let exit = try? await ChildCommand("git", arguments).text(timeout: .seconds(3), limit: 4 << 20),
      exit.succeeded, let commit = exit.output.firstMatch(of: /# branch\.oid ([0-9a-f]+)/)?.1
    else { return "" }
    let isDirty = exit.output.split(separator: "\n").contains { line in
      guard line.hasPrefix("? ") else { return !line.hasPrefix("#") }
      // Ignore most untracked paths, which are often data directories. Only an untracked YAML file or an untracked
      // project directory makes the commit dirty.
      return line.contains(/\.ya?ml"?$/) || line == "? ./" || "\(directory)/".hasSuffix("/\(line.dropFirst(2))")
    }
    return commit.prefix(StackSource.commitLength) + (isDirty ? "-dirty" : "")
  }

  /// Returns those of the paths that have files which git does not track, ignored ones included. If git cannot tell, as
  /// outside the project's directory, a path counts as untracked.
  /// - Parameter paths: absolute paths that are not empty.
  static func untracked(among paths: [String], in directory: String) async -> Set<String> {
    let inside = Set(paths.filter { $0.isWithin(directory) })
    guard !inside.isEmpty, checkout(containing: directory) != nil else { return Set(paths) }
    let arguments = [
      "-C", directory, "-c", "core.fsmonitor=false", "--literal-pathspecs", "ls-files", "-z", "--others", "--directory",
      "--no-empty-directory", "--",
    ]
    guard let exit = try? await ChildCommand("git", arguments + inside).text(timeout: .seconds(3), limit: 4 << 20),
      exit.succeeded
    else { return Set(paths) }
    // git only warns of a directory that this user may not read, as a database's often is.
    let others = exit.output.split(separator: "\0").map { "\(directory)/\($0)".normalisedPath }
    return Set(paths.filter { !inside.contains($0) || access($0, R_OK) != 0 || others.contains(where: $0.overlaps) })
  }

  /// The top of the working tree that this absolute path is in.
  package static func checkout(containing directory: String) -> String? {
    let ancestors = sequence(first: URL(filePath: directory)) { $0.path == "/" ? nil : $0.deletingLastPathComponent() }
    return ancestors.first { FileManager.default.fileExists(atPath: "\($0.path)/.git") }?.path
  }
}
