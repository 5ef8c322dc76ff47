import ClientKit
import ClusterModel
import Foundation

/// The commands that read and write single files. None of them changes the working tree, except in a submodule.
extension Git {
  /// One version of a file, a symbolic link or a submodule.
  struct Entry: Codable, Hashable, Sendable {
    let mode: String
    let object: String

    var isSubmodule: Bool { mode == "160000" }
  }

  func entries(at commit: String) async throws -> [String: Entry] {
    // Each line is "MODE TYPE OBJECT".
    try await lines(["ls-tree", "-r", "-z", commit]).mapValues { Entry(mode: $0[0], object: $0[2]) }
  }

  /// The entries of the index. One with an unresolved conflict has no object.
  func stagedEntries() async throws -> [String: Entry] {
    // Each line is "MODE OBJECT STAGE".
    try await lines(["ls-files", "--stage", "-z"]).mapValues { Entry(mode: $0[0], object: $0[2] == "0" ? $0[1] : "") }
  }

  /// Every version that a remote has had of these paths, also in a history that was rewritten. A commit that was only
  /// made here does not count: after a reset, git forgets it in time.
  func committedObjects(of paths: some Sequence<String>) async throws -> Set<String> {
    let fetched = try await run(["rev-list", "--walk-reflogs", "--remotes"], to: "read")
    let arguments = ["--literal-pathspecs", "log", "--remotes", "HEAD", "--full-history", "-m", "--raw"]
    let flags = ["--no-abbrev", "--no-renames", "--no-show-signature", "--format=", "--stdin"]
    let input = (["--"] + paths.map(checkout.name(of:)).filter { !$0.contains("\n") }).map { $0 + "\n" }.joined()
    return Set(
      try await run(arguments + flags, input: fetched + input, to: "read").split(separator: " ").map(String.init))
  }

  /// The paths whose file in the working tree is not this version. It has an index of its own, because the checkout's
  /// may say that a file is to be taken as unchanged.
  func edited(among entries: [String: Entry]) async throws -> Set<String> {
    if entries.isEmpty { return [] }
    return try await LocalProgram.withTemporaryDirectory(in: checkout.passDirectory) { directory in
      try await write(entries, to: "\(directory)/index")
      return try await paths(["diff-files", "-z", "--name-only", "--ignore-submodules"], index: "\(directory)/index")
    }
  }

  /// Changes the index to the new entries.
  func stage(_ changes: [String: LiveTree.Change]) async throws {
    // The mode 0 removes a path.
    let entries = changes.compactMapValues { $0.new ?? $0.old.map { Entry(mode: "0", object: $0.object) } }
    try await changing { try await write(entries, to: nil) }
  }

  /// Writes the files of a commit into a new directory, as a checkout would, but without the files of submodules.
  func export(_ commit: Commit, to directory: String) async throws {
    try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: false)
    let flags = ["-c", "core.sparseCheckout=false", "--work-tree", directory]
    let arguments = ["read-tree", "--reset", "-u", "--no-recurse-submodules", commit.id]
    try await run(flags + arguments, index: "\(directory).index", to: "export")
  }

  /// Whether a submodule, with its own submodules, is checked out at this commit.
  func isCheckedOut(_ path: String, at entry: Entry) async -> Bool {
    guard access("\(path)/.git", F_OK) == 0,
      (try? await run(["-C", path, "rev-parse", "HEAD"], to: "read"))?.hasPrefix(entry.object) == true,
      let inner = try? await run(["-C", path, "submodule", "status", "--recursive"], to: "read")
    else { return false }
    return inner.split(separator: "\n").allSatisfy { $0.hasPrefix(" ") }
  }

  /// Checks a submodule out at the commit that the index has for it.
  func updateSubmodule(_ path: String) async throws {
    let arguments = ["--literal-pathspecs", "submodule", "update", "--init", "--recursive", "--checkout", "--", path]
    try await run(arguments, to: "update a submodule of")
  }

  /// Adds the committed files of a submodule that is checked out to an export.
  func exportSubmodule(_ path: String, to directory: String) async throws {
    let flags = ["checkout-index", "--all", "--force"]
    try await run(["-C", path] + flags + ["--prefix=\(directory)/"], to: "export")
    let inner = "git \(flags.joined(separator: " ")) --prefix=\(directory.shellWord)/\"$displaypath\"/"
    try await run(["-C", path, "submodule", "foreach", "--quiet", "--recursive", inner], to: "export")
  }

  private func write(_ entries: [String: Entry], to index: String?) async throws {
    let input = entries.map { "\($0.value.mode) \($0.value.object)\t\(checkout.name(of: $0.key))\0" }.joined()
    try await run(["update-index", "-z", "--index-info"], input: input, index: index, to: "merge")
    try await run(["update-index", "-q", "--unmerged", "--ignore-submodules", "--refresh"], index: index, to: "merge")
  }

  /// Splits lines of the form "A B C<tab>PATH", by absolute path.
  private func lines(_ arguments: [String]) async throws -> [String: [String]] {
    var result: [String: [String]] = [:]
    for line in try await run(arguments, to: "read").utf8.split(separator: 0) {
      let parts = line.split(separator: UInt8(ascii: "\t"), maxSplits: 1).map { String(decoding: $0, as: UTF8.self) }
      guard parts.count == 2, case let fields = parts[0].split(separator: " "), fields.count == 3 else { continue }
      result["\(checkout.path)/\(parts[1])"] = fields.map(String.init)
    }
    return result
  }
}
