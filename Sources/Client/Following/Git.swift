import ChildProcess
import ClusterModel
import Foundation

/// Runs git in a checkout, with its owner's configuration and credentials. All paths are absolute.
struct Git: Sendable {
  struct Commit: Codable, Equatable, Sendable {
    let id: String
    let subject: String
  }

  let checkout: Checkout
  /// The limit for one command.
  var timeout = Duration.seconds(300)

  /// A detached `gc` would be killed with the systemd unit. Many entrypoints change the modes of mounted files.
  private static let settings = [
    "core.hooksPath=/dev/null", "core.fsmonitor=false", "gc.autoDetach=false", "core.fileMode=false",
  ]
  /// It exists while git changes the index or a branch, so that the next pass knows whose locks a kill has left.
  private var changeMarker: String { "\(checkout.gitDirectory)/warren-merge" }

  /// Fetches the branch that the checkout tracks, and returns its newest commit.
  /// - Throws: `notFound` if the remote no longer has that branch.
  func fetch() async throws -> Commit {
    guard let upstream = await upstream() else {
      throw failure(to: "fetch", "it is on no branch that tracks a remote; run 'git switch BRANCH' there")
    }
    let flags = ["--quiet", "--no-tags", "--no-recurse-submodules"]
    let arguments = ["fetch"] + flags + ["--", upstream.remote, "+\(upstream.branch):\(upstream.tracking)"]
    let exit = try await changing { try await attempt(arguments, to: "fetch") }
    if exit.errors.contains("couldn't find remote ref") {
      throw WarrenError(
        .notFound,
        "the remote of \(checkout.path) no longer has \(upstream.branch); to follow another branch, run there: "
          + "git fetch && git branch --set-upstream-to REMOTE/BRANCH")
    }
    guard exit.succeeded, let newest = try await commits(["-1", upstream.tracking]).first else {
      throw failure(to: "fetch", exit.errors)
    }
    return newest
  }

  private func upstream() async -> (local: String, remote: String, branch: String, tracking: String)? {
    let format = "--format=%(refname)%00%(upstream:remotename)%00%(upstream:remoteref)%00%(upstream)%00"
    guard let head = try? await run(["symbolic-ref", "HEAD"], to: "read").prefix(while: { $0 != "\n" }),
      let fields = try? await run(["for-each-ref", format, String(head)], to: "read").split(separator: "\0"),
      fields.count > 4
    else { return nil }
    return (String(fields[0]), String(fields[1]), String(fields[2]), String(fields[3]))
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
        + "history was rewritten, run there: git reset --soft '@{upstream}'")
  }

  /// Moves the branch, and leaves the index and the files as they are.
  func moveHead(to target: Commit) async throws {
    try await changing { try await run(["update-ref", "-m", "warren stack follow", "HEAD", target.id], to: "merge") }
  }

  /// Removes the locks of a git that was killed with its pass.
  func removeStaleLocks() async {
    guard access(changeMarker, F_OK) == 0 else { return }
    let references = await upstream().map { [$0.local, $0.tracking] } ?? []
    for name in ["index", "HEAD", "ORIG_HEAD"] + references { unlink("\(checkout.gitDirectory)/\(name).lock") }
    unlink(changeMarker)
  }

  /// Runs git commands that take locks in the repository.
  @discardableResult
  func changing<Value>(_ body: () async throws -> Value) async throws -> Value {
    _ = FileManager.default.createFile(atPath: changeMarker, contents: nil, attributes: [.posixPermissions: 0o600])
    defer { unlink(changeMarker) }
    return try await body()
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

  /// Removes the user, password and query of each URL.
  static func hidingCredentials(in text: String) -> String {
    text.replacing(/:\/\/[^\/\s]*@/, with: "://").replacing(/(:\/\/[^\s?]*)\?[^\s']*/) { $0.1 }
  }

  private static func isCommitID(_ text: String) -> Bool { !text.isEmpty && text.allSatisfy(\.isHexDigit) }

  func paths(_ arguments: [String], index: String? = nil) async throws -> Set<String> {
    Set(try await run(arguments, index: index, to: "read").split(separator: "\0").map { "\(checkout.path)/\($0)" })
  }

  private func commits(_ range: [String]) async throws -> [Commit] {
    try await run(["log", "-z", "--no-show-signature", "--format=%H %s"] + range + ["--"], to: "read")
      .split(separator: "\0").map { line in
        Commit(id: String(line.prefix(StackSource.commitLength)), subject: String(line.drop { $0 != " " }.dropFirst()))
      }
  }

  /// - Parameter index: a file to use in place of the checkout's index.
  @discardableResult
  func run(_ arguments: [String], input: String? = nil, index: String? = nil, to verb: String) async throws -> String {
    let exit = try await attempt(arguments, input: input, index: index, to: verb)
    guard exit.succeeded else { throw failure(to: verb, exit.errors) }
    return exit.output
  }

  private func attempt(
    _ arguments: [String], input: String? = nil, index: String? = nil, to verb: String
  ) async throws -> ChildCommand.Exit<String> {
    let options = ["-C", checkout.path] + Self.settings.flatMap { ["-c", $0] }
    var command = ChildCommand("git", options + arguments, input: input.map { .text($0) })
    // The command has no terminal, so ssh cannot ask either.
    var variables = ["GIT_TERMINAL_PROMPT": "0", "SSH_ASKPASS_REQUIRE": "never", "LC_ALL": "C"]
    // A file that LFS cannot download stays a pointer, which holds only the stacks that use it.
    variables["GIT_LFS_SKIP_DOWNLOAD_ERRORS"] = "1"
    variables["GIT_INDEX_FILE"] = index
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
