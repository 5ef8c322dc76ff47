import ChildProcess
import ClusterModel
import Foundation

/// Runs git in a checkout, with its owner's configuration and credentials. All paths are absolute.
struct Git: Sendable {
  struct Commit: Equatable, Sendable {
    let id: String
    let subject: String
  }

  let checkout: Checkout
  /// The limit for one command.
  var timeout = Duration.seconds(300)

  /// A detached `gc` would be killed with the systemd unit.
  private static let settings = ["core.hooksPath=/dev/null", "core.fsmonitor=false", "gc.autoDetach=false"]
  /// It names the commit that is being merged, so that the next pass can complete a merge that was killed.
  private var mergeMarker: String { "\(checkout.gitDirectory)/warren-merge" }

  /// Fetches, and returns the newest commit of the branch that the checkout tracks.
  func fetch() async throws -> Commit {
    try await run(["fetch", "--quiet", "--no-recurse-submodules"], to: "fetch")
    guard let upstream = try? await commits(["-1", "@{upstream}"]).first else {
      throw failure(to: "fetch", "it is on no branch that tracks a remote; run 'git switch BRANCH' there")
    }
    return upstream
  }

  /// The commits that a merge would add, oldest first.
  /// - Throws: if the merge would not be a fast-forward.
  func commits(upTo target: Commit) async throws -> [Commit] {
    guard let own = try await commits(["-1", "\(target.id)..HEAD"]).first else {
      return try await commits(["--reverse", "HEAD..\(target.id)"])
    }
    throw failure(
      to: "merge",
      "it has commit \(own.id) (\(own.subject)), and its remote does not; push that commit, or if the remote's "
        + "history was rewritten, run there: git reset --keep '@{upstream}'")
  }

  func head() async throws -> Commit {
    guard let head = try await commits(["-1", "HEAD"]).first else { throw failure(to: "read", "it has no commit") }
    return head
  }

  func merge(_ target: Commit) async throws {
    try await resumeMerge()
    try Data(target.id.utf8).write(to: URL(filePath: mergeMarker))
    let flags = ["--quiet", "--ff-only", "--no-overwrite-ignore", "--no-autostash"]
    let exit = try await attempt(["merge"] + flags + [target.id], to: "merge")
    // A merge that could not write one file has written the others.
    let isPartial = exit.errors.contains(/unable to (unlink|create)|cannot create directory/)
    if exit.status != nil, exit.succeeded || !isPartial { unlink(mergeMarker) }
    if !exit.succeeded { throw failure(to: "merge", exit.errors) }
  }

  /// git writes the files first, so after a kill it takes them for local changes. In the index, those that equal the
  /// new commit's no longer stop a merge, and any other change still does.
  private func resumeMerge() async throws {
    guard let target = try? String(contentsOfFile: mergeMarker, encoding: .utf8) else { return }
    let branch = try await run(["symbolic-ref", "HEAD"], to: "merge").prefix { $0 != "\n" }
    for name in ["index", "HEAD", "ORIG_HEAD", branch] { unlink("\(checkout.gitDirectory)/\(name).lock") }
    let written = (await paths(changedFrom: target, to: "HEAD") ?? []).filter { access($0, F_OK) == 0 }
    let input = written.map { checkout.name(of: $0) + "\0" }.joined()
    try await run(["update-index", "--add", "--replace", "-z", "--stdin"], input: .text(input), to: "merge")
  }

  /// A merge leaves submodules as they are, and a deploy would take their old files.
  func requireCurrentSubmodules() async throws {
    guard access("\(checkout.path)/.gitmodules", F_OK) == 0 else { return }
    let lines = try await run(["submodule", "status"], to: "read").split(separator: "\n")
    guard lines.contains(where: { $0.hasPrefix("+") }) else { return }
    throw failure(to: "merge", "a submodule is not at its commit; run 'git submodule update' there")
  }

  /// The files that differ between two commits; nil if git does not know the first.
  func paths(changedFrom old: String, to new: String) async -> Set<String>? {
    guard Self.isCommitID(old) else { return nil }
    return try? await paths(["diff-tree", "-r", "-z", "--name-only", "--no-renames", old, new, "--"])
  }

  /// The files that any commit between the two has changed, even if a later one has undone that.
  func paths(touchedFrom old: String, to new: String) async -> Set<String>? {
    guard Self.isCommitID(old) else { return nil }
    return try? await paths(["log", "-m", "-z", "--format=", "--name-only", "--no-renames", "\(old)...\(new)", "--"])
  }

  func trackedPaths(at commit: String) async throws -> Set<String> {
    try await paths(["ls-tree", "-r", "-z", "--name-only", commit])
  }

  /// Removes the user, password and query of each URL.
  static func hidingCredentials(in text: String) -> String {
    text.replacing(/:\/\/[^\/\s]*@/, with: "://").replacing(/(:\/\/[^\s?]*)\?[^\s']*/) { $0.1 }
  }

  private static func isCommitID(_ text: String) -> Bool { !text.isEmpty && text.allSatisfy(\.isHexDigit) }

  private func paths(_ arguments: [String]) async throws -> Set<String> {
    Set(try await run(arguments, to: "read").split(separator: "\0").map { "\(checkout.path)/\($0)" })
  }

  private func commits(_ range: [String]) async throws -> [Commit] {
    try await run(["log", "-z", "--no-show-signature", "--format=%H %s"] + range + ["--"], to: "read")
      .split(separator: "\0").map { line in
        Commit(id: String(line.prefix(StackSource.commitLength)), subject: String(line.drop { $0 != " " }.dropFirst()))
      }
  }

  @discardableResult
  private func run(_ arguments: [String], input: ChildCommand.Input? = nil, to verb: String) async throws -> String {
    let exit = try await attempt(arguments, input: input, to: verb)
    guard exit.succeeded else { throw failure(to: verb, exit.errors) }
    return exit.output
  }

  private func attempt(
    _ arguments: [String], input: ChildCommand.Input? = nil, to verb: String
  ) async throws -> ChildCommand.Exit<String> {
    let options = ["-C", checkout.path] + Self.settings.flatMap { ["-c", $0] }
    var command = ChildCommand("git", options + arguments, input: input)
    // The command has no terminal, so ssh cannot ask either.
    let variables = ["GIT_TERMINAL_PROMPT": "0", "SSH_ASKPASS_REQUIRE": "never", "LC_ALL": "C"]
    command.environment = ProcessInfo.processInfo.environment.merging(variables) { $1 }
    command.needsCleanup = true
    command.remedy = "run 'apt-get install git'"
    do {
      return try await command.text(timeout: timeout, limit: 256 << 20)
    } catch let error as WarrenError where error.code == .deadlineExceeded {
      throw failure(to: verb, "git has not finished within \(DurationText.format(timeout)); check the remote")
    }
  }

  private func failure(to verb: String, _ words: String) -> WarrenError {
    let lines = words.split(whereSeparator: \.isNewline).map { $0.trimmingPrefix(/\s*(fatal: |error: )?/) }
    let reason = lines.filter { !$0.hasPrefix("hint:") && $0 != "Aborting" }.joined(separator: " ")
    return WarrenError(
      .failedPrecondition,
      Self.hidingCredentials(in: "cannot \(verb) \(checkout.path); \(reason)").clipped(toBytes: 900))
  }
}
