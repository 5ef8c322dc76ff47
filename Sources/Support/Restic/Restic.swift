import ChildProcess
package import ClusterModel
import Foundation
import Synchronization

/// Runs restic 0.14 or later on one repository. Every error is a `WarrenError`, or a cancellation.
package struct Restic: Sendable {
  /// One of a backup destination's two repositories. They are separate so that workers cannot read the cluster's keys
  /// and secrets.
  package enum Part: String, Sendable, CaseIterable {
    case cluster, volumes
  }

  struct Exit: Sendable {
    var status: Int32?
    var messages: ResticMessages
  }

  /// The timeout of a command that reads a few small files. Without it, newer versions of restic would retry an
  /// unreachable server for 15 minutes.
  package static let shortTimeout = Duration.seconds(40)
  package static let longTimeout = Duration.seconds(48 * 3600)
  private static let lockInterval = Duration.seconds(3)
  /// The file that ssh logs to. It is needed because restic may exit without reporting why ssh failed.
  private static let sshLog = "ssh.log"

  let access: BackupAccess
  let part: Part
  package let repository: String
  /// The name of the destination, for advice in errors.
  package var destination: String?
  /// The destination's ID, which names the files about this repository in the cache directory.
  package var destinationID: BackupDestination.ID?
  /// The local repository that `restic copy` writes to, which has the same password as this one.
  var copyTarget: String?
  /// The id of the key that the password opens, if it is known. restic tries that key first.
  var keyHint: String?
  /// Nil disables restic's cache.
  package var cacheDirectory: String?
  private var readsCache = true
  /// How long to wait for a lock that is not stale.
  package var lockTimeout = Duration.seconds(60)
  /// The limit for uploads and downloads, in bytes per second; 0 for no limit.
  package var bandwidth: Int64 = 0

  package init(_ access: BackupAccess, _ part: Part) {
    self.access = access
    self.part = part
    repository = access.repository + (access.repository.hasSuffix("/") ? "" : "/") + part.rawValue
  }

  /// A copy that bypasses restic's cache. The cache may hold an intact copy of a damaged file, and so hide the damage.
  var uncached: Restic {
    var restic = self
    restic.readsCache = false
    return restic
  }

  /// Runs a command and streams its standard output. Stale locks are removed, and other locks are waited for.
  package func run(
    _ arguments: [String], timeout: Duration = longTimeout, output: @escaping ArchiveWriter = { _ in }
  ) async throws {
    let exit = try await runUnlocked(arguments, timeout: timeout, output: output)
    if exit.status != 0 { throw exit.messages.error(status: exit.status, of: self) }
  }

  package func output(of arguments: [String], timeout: Duration = longTimeout) async throws -> [UInt8] {
    try await outputAndMessages(of: arguments, timeout: timeout).output
  }

  func outputAndMessages(
    of arguments: [String], timeout: Duration
  ) async throws -> (output: [UInt8], messages: ResticMessages) {
    let bytes = Collected<[UInt8]>([])
    let exit = try await runUnlocked(arguments, timeout: timeout) { piece in
      try bytes.value.withLock {
        $0 += piece
        if $0.count > 128 << 20 {
          throw WarrenError(.resourceExhausted, "restic printed over 128 MiB about \(repository); forget old snapshots")
        }
      }
    }
    if exit.status != 0 { throw exit.messages.error(status: exit.status, of: self) }
    return (bytes.value.withLock { $0 }, exit.messages)
  }

  func runUnlocked(
    _ arguments: [String], in directory: String = "/", input: ArchiveSource? = nil, timeout: Duration,
    output: @escaping ArchiveWriter = { _ in }
  ) async throws -> Exit {
    var waited = Duration.zero
    var hasUnlocked = false
    let note = ExclusiveLockNote.path(for: arguments, of: self)
    defer { if let note { unlink(note) } }
    while true {
      let exit = try await attempt(
        arguments, in: directory, input: input, timeout: timeout, wrapper: { LockOwner.running($0, note: note) },
        output: output)
      guard exit.status != 0, exit.messages.isLocked, !hasUnlocked || waited < lockTimeout else { return exit }
      if hasUnlocked {
        let pause = min(max(Self.lockInterval, waited / 2), lockTimeout - waited)
        try await Task.sleep(for: pause)
        waited += pause
      }
      try await removeStaleLocks()
      hasUnlocked = true
    }
  }

  private func removeStaleLocks() async throws {
    func unlock(as name: String?) async throws -> Bool {
      let wrapper = { LockOwner.unlocking($0, as: name) }
      return try await attempt(["unlock"], in: "/", timeout: Self.shortTimeout, wrapper: wrapper) { _ in }.status == 0
    }
    for (note, name) in ExclusiveLockNote.ofEarlierBoots(of: self) where try await unlock(as: name) { unlink(note) }
    _ = try await unlock(as: nil)
  }

  private func attempt(
    _ arguments: [String], in directory: String, input: ArchiveSource? = nil, timeout: Duration,
    repeats: Int = 2, wrapper: ([String]) -> [String], output: @escaping ArchiveWriter
  ) async throws -> Exit {
    try access.validate()
    guard let program = SearchPath().find("restic") else {
      throw WarrenError(.failedPrecondition, "restic is not installed; install it with 'apt-get install restic'")
    }
    let files = PrivateDirectory(for: "restic")
    defer { files.remove() }
    var command = ChildCommand("unshare", wrapper([program] + (try options(writing: files.write)) + arguments))
    command.environment = environment
    command.directory = directory
    command.input = input.map { .stream($0) }
    // `.background` also ends restic when the daemon exits. A leftover restic could be reading a copy of a volume while
    // the restarted daemon changes that copy.
    command.priority = .background
    // restic 0.14 removes its lock only after SIGINT.
    command.needsCleanup = true
    command.remedy = "restic needs util-linux, and its directory must exist"
    let blank = ResticMessages(of: repository, directory: directory, hiding: restPassword)
    let log = Collected((lines: LineSplitter(), messages: blank))
    let note: ChildCommand.ErrorReader = { piece in
      log.value.withLock { for line in $0.lines.add(piece) { $0.messages.add(line) } }
    }
    func messages() -> ResticMessages {
      let ssh = FileManager.default.contents(atPath: "\(files.path)/\(Self.sshLog)") ?? Data()
      // The last line may lack its line feed.
      note([UInt8(ascii: "\n")] + ssh.suffix(4096))
      return log.value.withLock { $0.messages }
    }
    do {
      let exit = try await command.run(timeout: timeout, errors: note) {
        for try await piece in $0 { try await output(piece) }
      }
      return Exit(status: exit.status, messages: messages())
    } catch is DeadlineExceeded {
      let printed = messages()
      // This happens when several nodes start restic together. The short commands are safe to repeat.
      guard printed.isRereadingLock, timeout <= Self.shortTimeout, repeats > 0 else {
        throw printed.timeout(after: timeout, of: self)
      }
      return try await attempt(
        arguments, in: directory, input: input, timeout: timeout, repeats: repeats - 1, wrapper: wrapper,
        output: output)
    }
  }

  /// The environment for restic, which inherits only `PATH` from the daemon.
  var environment: [String: String] {
    var url = repository
    // Before 0.16.1, restic takes the login of a REST server only from the URL.
    if repository.hasPrefix("rest:"), let user = access.environment["RESTIC_REST_USERNAME"] {
      url = url.replacing("://", with: "://\(Self.escaped(user)):\(restPassword)@", maxReplacements: 1)
    }
    var own = ["TZ": "UTC", "RESTIC_PROGRESS_FPS": "1", "RESTIC_REPOSITORY": url, "RESTIC_PASSWORD": access.password]
    own["RESTIC_KEY_HINT"] = keyHint
    if let copyTarget {
      own["RESTIC_REPOSITORY"] = copyTarget
      own["RESTIC_FROM_REPOSITORY"] = url
      own["RESTIC_FROM_PASSWORD"] = access.password
    }
    return access.environment.merging(own) { $1 }
  }

  private var restPassword: String { Self.escaped(access.environment["RESTIC_REST_PASSWORD"] ?? "") }

  private static func escaped(_ text: String) -> String {
    text.addingPercentEncoding(withAllowedCharacters: .alphanumerics) ?? ""
  }

  /// Stores a private file under a name, and returns its path.
  typealias FileWriter = (_ bytes: [UInt8], _ name: String) throws -> String

  func options(writing write: FileWriter) throws -> [String] {
    let cache = readsCache ? cacheDirectory : nil
    var options = cache.map { ["--cache-dir", $0, "--cleanup-cache"] } ?? ["--no-cache"]
    if bandwidth > 0 { options += ["upload", "download"].map { "--limit-\($0)=\(max(bandwidth >> 10, 1))" } }
    if !access.caCertificates.isEmpty { options += ["--cacert", try write(Array(access.caCertificates.utf8), "ca")] }
    guard case .sftp(let user, let host, let port) = try RepositoryLocation(access.repository) else { return options }
    var ssh = ["ssh", "-E", try write([], Self.sshLog)] + (try sshOptions(writing: write))
    if let user { ssh += ["-l", user] }
    if let port { ssh += ["-p", "\(port)"] }
    return options + ["-o", "sftp.command=\(ssh.joined(separator: " ")) \(host) -s sftp"]
  }

  func sshOptions(writing write: FileWriter) throws -> [String] {
    var options = ["BatchMode=yes", "StrictHostKeyChecking=yes", "ConnectTimeout=15", "ServerAliveInterval=15"]
      .flatMap { ["-o", $0] }
    if !access.sshKey.isEmpty {
      options += ["-o", "IdentitiesOnly=yes", "-i", try write(Array("\(access.sshKey)\n".utf8), "key")]
    }
    if !access.knownHosts.isEmpty {
      options += ["-o", "UserKnownHostsFile=\(try write(Array("\(access.knownHosts)\n".utf8), "known_hosts"))"]
    }
    return options
  }
}

/// A lock-protected value in which escaping closures collect a running program's output.
final class Collected<Value: Sendable>: Sendable {
  let value: Mutex<Value>

  init(_ value: Value) { self.value = Mutex(value) }
}
