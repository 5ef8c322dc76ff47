import ClusterModel
import Foundation

/// Collects and interprets restic's standard error. The text is parsed because 0.14 exits with 1 for every error.
struct ResticMessages {
  private struct Line {
    var printed: String
    /// The line in lower case, without the names that a user has chosen.
    var text: String
  }

  private static let mostLines = 40
  private static let mostUnrestoredFiles = 100_000

  private var lines: [Line] = []
  /// The last errors that restic went on to retry. They may have been harmless, so they explain a failure only if
  /// `lines` does not.
  private var retries: [Line] = []
  private(set) var backupErrors: BackupErrors
  /// The paths in the snapshot that a restore has failed on.
  private(set) var unrestoredFiles: Set<String> = []
  /// Whether another program removed restic's lock. restic reports this, but still exits with 0.
  private(set) var hasLostLock = false
  private(set) var damage = RepositoryDamage()
  private let repository: String
  private let secret: String

  /// - Parameters:
  ///   - directory: restic's working directory.
  ///   - secret: the password in the repository's URL, which restic may repeat.
  init(of repository: String, directory: String = "/", hiding secret: String = "") {
    self.repository = repository
    self.secret = secret
    backupErrors = BackupErrors(directory: directory)
  }

  var isEmpty: Bool { lines.isEmpty && retries.isEmpty }

  /// - Parameter text: a line in lower case.
  static func isRetry(_ text: String) -> Bool { text.contains("returned error, retrying") }

  /// Whether a restore reached the end of the snapshot despite errors.
  var hasFinishedRestore: Bool { lines.contains { $0.text.wholeMatch(of: /fatal: there were \d+ errors/) != nil } }

  mutating func add(_ printed: String) {
    let line = secret.isEmpty ? printed : printed.replacing(":\(secret)@", with: ":***@")
    let object = (try? JSONSerialization.jsonObject(with: Data(line.utf8))) as? [String: Any]
    if let item = object?["item"] as? String, let phase = object?["during"] as? String, phase != "restore" {
      if phase != "scan" { backupErrors.add(item, error: object?["error"] as? [String: Any] ?? [:]) }
      return
    }
    for part in (object?["message"] as? String ?? line).split(whereSeparator: \.isNewline) {
      // Skip the lines of Go's stack traces.
      if part.hasPrefix("\t") || !part.contains(" ") { continue }
      var text = withoutNames(part)
      if let (file, cause) = Self.fileError(in: part) {
        if unrestoredFiles.count < Self.mostUnrestoredFiles { unrestoredFiles.insert(String(file)) }
        text = withoutNames(cause)
      }
      if text.contains("remove(<lock/"), text.contains("no such file") || text.contains("not exist") {
        hasLostLock = true
      }
      damage.add(String(part), text: text)
      let kept = Line(printed: String(part).clipped(toBytes: 400), text: text)
      if Self.isRetry(text) {
        retries = retries.suffix(Self.mostLines - 1) + [kept]
        continue
      }
      if lines.count == Self.mostLines { lines.remove(at: Self.mostLines / 2) }
      lines.append(kept)
    }
  }

  /// Parses `ignoring error for FILE: ...: CAUSE`. Go puts the root cause last. The file name may also contain ": ".
  private static func fileError(in line: Substring) -> (file: Substring, cause: Substring)? {
    guard let match = line.wholeMatch(of: /ignoring error for (.*): (.*)/) else { return nil }
    let start = /: (decrypting|decompressing|StreamPack|ReadFull|UtimesNano|[Ll]?[Cc]h(own|mod)|[Ll]ink|open|xattr)\b/
    let end = match.1.firstMatch(of: start)?.range.lowerBound ?? match.1.endIndex
    return (match.1[..<end], match.2)
  }

  /// Strips the repository's location, quoted names and absolute paths, so that their words cannot match error phrases.
  private func withoutNames(_ line: Substring) -> String {
    line.replacing(repository, with: "/").replacing(#/"(?:[^"\\]|\\.)*"| /\S*/#, with: "").lowercased()
  }

  var isLocked: Bool { line(with: "repository is already locked") != nil }

  /// Whether restic is retrying to read a lock. If the lock's owner removed it after restic had listed it, 0.14 does so
  /// for 43 s: https://github.com/restic/restic/issues/1523
  var isRereadingLock: Bool { retries.contains { $0.text.hasPrefix("load(<lock/") } }

  func error(status: Int32?, of restic: Restic) -> WarrenError {
    if let known = knownError(of: restic) { return known }
    guard let status else {
      return WarrenError(.failedPrecondition, "restic was killed while it used \(repository); check the node's memory")
    }
    let all = retries.suffix(1) + lines
    let shown = all.count > 3 ? all.prefix(2) + all.suffix(1) : all
    let text = shown.map(\.printed).joined(separator: "; ")
    return WarrenError(.failedPrecondition, "restic failed on \(repository) with status \(status): \(text)")
  }

  func timeout(after limit: Duration, of restic: Restic) -> WarrenError {
    knownError(of: restic)
      ?? WarrenError(
        .deadlineExceeded,
        "cannot reach \(repository): no answer within \(limit.components.seconds)s; check the server and the network")
  }

  /// Converts common failures to errors. Damage outranks an error that restic has retried. An error that restic gave up
  /// on outranks damage, because files that could not be downloaded would count as lost in a restore or a repair.
  private func knownError(of restic: Restic) -> WarrenError? {
    if let error = obstacle(of: restic) { return error }
    if damage.hasDetail { return restic.damaged(damage) }
    var retried = self
    retried.lines = retries
    return retried.obstacle(of: restic) ?? (damage.isFound ? restic.damaged(damage) : nil)
  }

  /// The failure in `lines` that is not damage. It never has the code `unavailable` or `unauthenticated`, because
  /// clients take those for a problem with the manager.
  private func obstacle(of restic: Restic) -> WarrenError? {
    func failure(_ message: String) -> WarrenError { WarrenError(.failedPrecondition, message) }
    if line(with: "wrong password") != nil {
      return WarrenError(.permissionDenied, "wrong password for \(repository); use the one that it was created with")
    }
    if let line = line(with: "repository is already locked") {
      return WarrenError(
        .conflict,
        "\(repository) is locked (\(line)); a stale lock is removed after 30 minutes; "
          + "if no restic runs there, use 'restic unlock --remove-all'")
    }
    if let line = line(with: "no space left", "quota exceeded", "insufficient storage", "minimum free") {
      return WarrenError(.resourceExhausted, "a disk is full while using \(repository) (\(line)); free some space")
    }
    if line(with: "unsupported repository version") != nil {
      return failure("restic on \(Restic.hostName) is too old for \(repository); \(Restic.upgradeAdvice)")
    }
    if line(with: "host key verification failed") != nil {
      return failure(
        "the host key of \(repository) is unknown or has changed; verify it and give it with --known-hosts")
    }
    if line(with: "executable file not found") != nil {
      return failure("ssh is not installed; install it with 'apt-get install openssh-client'")
    }
    if let line = line(with: "permission denied", "access denied", "signature", "access key", "forbidden")
      ?? line(with: "(401)", "401 unauthorized", "(403)")
    {
      return failure("access to \(repository) was denied (\(line)); check the keys and their permissions")
    }
    if let line = line(with: "x509:") {
      return failure("the certificate of \(repository) is not trusted (\(line)); give its authority with --ca-file")
    }
    if let line = line(with: "dial tcp", "connect to host", "resolve hostname", "connection lost", "connection reset")
      ?? line(with: "connection refused", "i/o timeout")
    {
      return failure("cannot reach \(repository) (\(line)); check the server and the network")
    }
    if repository.hasPrefix("rest:"), line(with: "create repository") != nil, line(with: "(404)") != nil {
      return failure(
        "the server refuses to create \(repository) (404); rest-server allows two levels of path, and Warren adds one; "
          + "give at most one, as in rest:https://HOST/NAME")
    }
    if line(with: "unable to open config file") != nil, line(with: "not exist", "no such file") != nil {
      let advice =
        repository.hasPrefix("/")
        ? "check the path, and mount its disk"
        : "check the path; if it was emptied, run 'warren backup delete', and add it again"
      return WarrenError(.notFound, "there is no repository at \(repository); \(advice)")
    }
    if let line = line(with: "config or key") ?? (damage.isFound ? line(with: "<key/", "<config/") : nil) {
      return failure(
        "the file 'config' or a key of \(repository) is damaged (\(line)), which no repair can heal; "
          + "put it back from a copy, or use another destination")
    }
    guard !damage.hasDetail, let line = line(with: "failed to download") else { return nil }
    return failure("cannot read all of \(repository) (\(line)); check the server and the network")
  }

  private func line(with phrases: String...) -> String? {
    lines.last { phrases.contains(where: $0.text.contains) }?.printed
  }
}

extension Restic {
  /// Returns the error for this damage. It suggests a repair only if `destination` is set; otherwise the caller must.
  func damaged(_ damage: RepositoryDamage) -> WarrenError {
    let advice = destination.map { "; run 'warren backup repair \($0)'" } ?? ""
    return WarrenError(.dataLoss, "\(repository) is damaged\(advice)", cause: damage)
  }
}
