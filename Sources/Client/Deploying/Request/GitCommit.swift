import ChildProcess
import Foundation

/// Names the git commit of a project's files, for the stack's history.
enum GitCommit {
  private static let length = 12

  /// Returns the short commit id, followed by `-dirty` if tracked files in the directory have changed. Returns an empty
  /// string if git cannot tell.
  static func of(directory: String) async -> String {
    let ancestors = sequence(first: URL(filePath: directory)) { $0.path == "/" ? nil : $0.deletingLastPathComponent() }
    guard ancestors.contains(where: { FileManager.default.fileExists(atPath: "\($0.path)/.git") }) else { return "" }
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
    return commit.prefix(length) + (isDirty ? "-dirty" : "")
  }
}
