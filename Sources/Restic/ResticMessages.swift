import ClusterModel
import Foundation

/// What restic printed to its standard error, and what that means. The text decides: 0.14 exits with 1 for everything.
struct ResticMessages {
  private static let mostLines = 40
  private var lines: [String] = []
  /// The first of the files that a backup could not read, besides those that were deleted meanwhile.
  private(set) var unreadFiles: [String] = []
  private(set) var hasVanishedFiles = false
  /// Another program removed restic's lock. restic says so when it next replaces or removes it, and still exits with 0.
  private(set) var hasLostLock = false
  private(set) var damage = RepositoryDamage()
  private let secret: String
  private let directory: String
  private let start = Date()

  /// - Parameters:
  ///   - directory: restic's working directory.
  ///   - secret: the password in the repository's URL, which restic may repeat.
  init(directory: String = "/", hiding secret: String = "") {
    self.directory = directory
    self.secret = secret
  }

  mutating func add(_ printed: String) {
    let line = secret.isEmpty ? printed : printed.replacing(":\(secret)@", with: ":***@")
    let object = (try? JSONSerialization.jsonObject(with: Data(line.utf8))) as? [String: Any]
    if let item = object?["item"] as? String, let phase = object?["during"] as? String, phase != "restore" {
      if phase != "scan" { addUnread(item, error: object?["error"] as? [String: Any] ?? [:]) }
      return
    }
    for text in (object?["message"] as? String ?? line).split(whereSeparator: \.isNewline) {
      // Go's stack traces.
      if text.hasPrefix("\t") || !text.contains(" ") { continue }
      if text.contains("Remove(<lock/"), text.contains("no such file") || text.contains("not exist") {
        hasLostLock = true
      }
      damage.add(String(text))
      if lines.count == Self.mostLines { lines.remove(at: Self.mostLines / 2) }
      lines.append(String(text).clipped(toBytes: 400))
    }
  }

  private mutating func addUnread(_ item: String, error: [String: Any]) {
    // 0.14 has no message, and leaves out the number for most errors.
    let isGone =
      (error["message"] as? String)?.hasSuffix("no such file or directory")
      ?? (error["Err"] as? Int).map { $0 == Int(ENOENT) }
      ?? wasDeleted(item.hasPrefix("/") ? item : "\(directory)/\(item)")
    if isGone {
      hasVanishedFiles = true
    } else if unreadFiles.count < 3 {
      unreadFiles.append(item.clipped(toBytes: 300))
    }
  }

  /// A file that is newer than the backup may have been deleted and made again.
  private func wasDeleted(_ path: String) -> Bool {
    var status = stat()
    guard lstat(path, &status) == 0 else { return errno == ENOENT }
    return Double(status.st_ctim.tv_sec) + Double(status.st_ctim.tv_nsec) / 1e9 > start.timeIntervalSince1970
  }

  var isLocked: Bool { line(with: "repository is already locked") != nil }

  func error(status: Int32?, repository: String) -> WarrenError {
    if let known = knownError(repository) { return known }
    guard let status else {
      return WarrenError(.failedPrecondition, "restic was killed while it used \(repository); check the node's memory")
    }
    let shown = lines.count > 3 ? lines.prefix(2) + lines.suffix(1) : lines[...]
    return WarrenError(
      .failedPrecondition, "restic failed on \(repository) with status \(status): \(shown.joined(separator: "; "))")
  }

  func timeout(after limit: Duration, repository: String) -> WarrenError {
    knownError(repository)
      ?? WarrenError(
        .deadlineExceeded,
        "cannot reach \(repository): no answer within \(limit.components.seconds)s; check the server and the network")
  }

  /// No code is `unavailable` or `unauthenticated`, which clients take to be about the manager.
  private func knownError(_ repository: String) -> WarrenError? {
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
    if line(with: "host key verification failed") != nil {
      return failure(
        "the host key of \(repository) is unknown or has changed; verify it and give it with --known-hosts")
    }
    if line(with: "\"ssh\": executable file not found") != nil {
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
    if let line = line(with: "dial tcp", "connect to host", "resolve hostname", "connection lost", "connection reset") {
      return failure("cannot reach \(repository) (\(line)); check the server and the network")
    }
    if line(with: "unable to open config file") != nil, line(with: "not exist", "no such file") != nil {
      let advice =
        repository.hasPrefix("/")
        ? "check the path, and mount its disk"
        : "check the path; if it was emptied, run 'warren backup delete', and add it again"
      return WarrenError(.notFound, "there is no repository at \(repository); \(advice)")
    }
    guard damage.isFound else { return nil }
    return WarrenError(.dataLoss, "\(repository) is damaged; run 'warren backup repair DESTINATION'", cause: damage)
  }

  private func line(with phrases: String...) -> String? {
    lines.last { line in phrases.contains(where: line.lowercased().contains) }
  }
}
