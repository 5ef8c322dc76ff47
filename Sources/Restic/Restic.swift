import ChildInput
package import ClusterModel
import Foundation
import Subprocess
import Synchronization
import SystemPackage

/// Runs restic 0.14 or later on one repository. Every error is a `WarrenError`, or a cancellation.
package struct Restic: Sendable {
  /// A destination has two repositories, so that workers cannot read the cluster's keys and secrets.
  package enum Part: String, Sendable, CaseIterable {
    case cluster, volumes
  }

  struct Exit: Sendable {
    /// Nil after a signal.
    var status: Int32?
    var messages: ResticMessages
  }

  package static let searchPath = ["/usr/local/bin", "/usr/bin", "/bin"]
  /// For a command that reads a few small files. Newer versions would retry an unreachable server for 15 minutes.
  package static let shortTimeout = Duration.seconds(40)
  package static let longTimeout = Duration.seconds(48 * 3600)
  private static let lockInterval = Duration.seconds(3)

  let access: BackupAccess
  package let repository: String
  /// Nil for no cache.
  package var cacheDirectory: String?
  /// How long to wait for a lock that is not stale.
  package var lockTimeout = Duration.seconds(60)
  package var clock: any Clock<Duration> = .continuous

  package init(_ access: BackupAccess, _ part: Part) {
    self.access = access
    repository = access.repository + (access.repository.hasSuffix("/") ? "" : "/") + part.rawValue
  }

  /// Nil when restic is not installed.
  package static var program: String? {
    searchPath.map { "\($0)/restic" }.first(where: FileManager.default.isExecutableFile)
  }

  /// Runs a command and streams its standard output. It removes stale locks that block it, and waits for others.
  package func run(
    _ arguments: [String], timeout: Duration = longTimeout, output: @escaping ArchiveWriter = { _ in }
  ) async throws {
    let exit = try await runUnlocked(arguments, timeout: timeout, output: output)
    if exit.status != 0 { throw exit.messages.error(status: exit.status, repository: repository) }
  }

  /// The whole standard output of a command.
  package func output(of arguments: [String], timeout: Duration = longTimeout) async throws -> [UInt8] {
    let bytes = Collected<[UInt8]>([])
    try await run(arguments, timeout: timeout) { piece in
      try bytes.value.withLock {
        $0 += piece
        if $0.count > 128 << 20 {
          throw WarrenError(.resourceExhausted, "restic printed over 128 MiB about \(repository); forget old snapshots")
        }
      }
    }
    return bytes.value.withLock { $0 }
  }

  func runUnlocked(
    _ arguments: [String], in directory: String = "/", timeout: Duration, output: @escaping ArchiveWriter
  ) async throws -> Exit {
    var waited = Duration.zero
    var hasUnlocked = false
    while true {
      let exit = try await attempt(arguments, in: directory, timeout: timeout, output: output)
      guard exit.status != 0, exit.messages.isLocked, !hasUnlocked || waited < lockTimeout else { return exit }
      if hasUnlocked {
        let pause = min(max(Self.lockInterval, waited / 2), lockTimeout - waited)
        try await clock.sleep(for: pause)
        waited += pause
      }
      _ = try await attempt(["unlock"], in: "/", timeout: Self.shortTimeout, wrapper: LockOwner.unlocking) { _ in }
      hasUnlocked = true
    }
  }

  private func attempt(
    _ arguments: [String], in directory: String, timeout: Duration,
    wrapper: ([String]) -> [String] = LockOwner.running, output: @escaping ArchiveWriter
  ) async throws -> Exit {
    try access.validate()
    guard let program = Self.program else {
      throw WarrenError(.failedPrecondition, "restic is not installed; install it with 'apt-get install restic'")
    }
    let files = PrivateDirectory(for: "restic")
    defer { files.remove() }
    // A restic that outlived the daemon would read a copy while the next daemon changes it.
    let command = ["--pdeathsig", "INT"] + wrapper([program] + (try options(writing: files.write)) + arguments)
    let messages = Collected(ResticMessages(directory: directory))
    do {
      let status = try await withDeadline(timeout, clock: clock) {
        try await spawn(command, in: directory, messages: messages, output: output)
      }
      return Exit(status: status, messages: messages.value.withLock { $0 })
    } catch is DeadlineExceeded {
      throw messages.value.withLock { $0 }.timeout(after: timeout, repository: repository)
    } catch let error as SubprocessError {
      try Task.checkCancellation()
      throw WarrenError(
        .failedPrecondition, "restic did not start in \(directory); is setpriv installed?", cause: error)
    }
  }

  private func spawn(
    _ command: [String], in directory: String, messages: Collected<ResticMessages>, output: ArchiveWriter
  ) async throws -> Int32? {
    var platform = PlatformOptions()
    platform.createSession = true
    // 0.14 removes its lock only after SIGINT.
    platform.teardownSequence = [.send(signal: .interrupt, allowedDurationToNextStep: .seconds(3))]
    let variables = environment.map { (Environment.Key(stringLiteral: $0.key), $0.value) }
    let result = try await Subprocess.run(
      .name("setpriv"), arguments: Arguments(command), environment: .custom(Dictionary(variables) { $1 }),
      workingDirectory: FilePath(directory), platformOptions: platform, input: .none, output: .sequence,
      error: .sequence
    ) { execution in
      async let errors: Void = Self.read(execution.standardError, into: messages)
      do {
        for try await buffer in execution.standardOutput { try await output(buffer.withUnsafeBytes { Array($0) }) }
      } catch {
        try? execution.send(signal: .interrupt)
        throw error
      }
      try await errors
    }
    try Task.checkCancellation()
    guard case .exited(let status) = result.terminationStatus else { return nil }
    return status
  }

  private static func read(_ stream: SubprocessOutputSequence, into messages: Collected<ResticMessages>) async throws {
    var lines = LineSplitter()
    for try await buffer in stream {
      for line in lines.add(buffer.withUnsafeBytes { Array($0) }) { messages.value.withLock { $0.add(line) } }
    }
    for line in lines.add([UInt8(ascii: "\n")]) { messages.value.withLock { $0.add(line) } }
  }

  /// Nothing is inherited from the daemon.
  var environment: [String: String] {
    let own = [
      "PATH": Self.searchPath.joined(separator: ":"), "TZ": "UTC", "RESTIC_PROGRESS_FPS": "1",
      "RESTIC_REPOSITORY": repository, "RESTIC_PASSWORD": access.password,
    ]
    return access.environment.merging(own) { $1 }
  }

  /// - Parameter write: stores a private file under a name, and returns its path.
  func options(writing write: (_ bytes: [UInt8], _ name: String) throws -> String) throws -> [String] {
    let cache = cacheDirectory.map { ["--cache-dir", $0, "--cleanup-cache"] } ?? ["--no-cache"]
    guard case .sftp(let user, let host, let port) = try RepositoryLocation(access.repository) else { return cache }
    var ssh = "ssh -o BatchMode=yes -o StrictHostKeyChecking=yes -o ConnectTimeout=15 -o ServerAliveInterval=15"
    if !access.sshKey.isEmpty {
      ssh += " -o IdentitiesOnly=yes -i \(try write(Array("\(access.sshKey)\n".utf8), "key"))"
    }
    if !access.knownHosts.isEmpty {
      ssh += " -o UserKnownHostsFile=\(try write(Array("\(access.knownHosts)\n".utf8), "known_hosts"))"
    }
    if let user { ssh += " -l \(user)" }
    if let port { ssh += " -p \(port)" }
    return cache + ["-o", "sftp.command=\(ssh) \(host) -s sftp"]
  }
}

/// What escaping closures collect from a running program.
final class Collected<Value: Sendable>: Sendable {
  let value: Mutex<Value>

  init(_ value: Value) { self.value = Mutex(value) }
}
