import ClusterModel
import ClusterSecurity
import FoundationEssentials
import Glibc

/// The directory that holds all of a node's persistent state:
///
///     settings.json   the options from the command line
///     managers.json   the managers' addresses (manager)
///     raft/           the cluster's log (manager)
///     superseded      present if the cluster was recovered without this manager
///     security/       this node's keys (`SecurityDirectory`)
///     worker.sqlite   the worker's journal
///     drained         present while the node is drained because its daemon stopped (`StopOnSignal`)
///     departed        present while the node's state is being deleted, after the node has left the cluster
///     worker.lock     held by the daemon of a node that is only a worker
///     tasks/, logs/   files of containers
///     volumes/        the volumes' data, which is kept when the node leaves
///     paths/          notes of the host paths that tasks have mounted
///     containerd/     the files of Warren's own containerd, if the system has no containerd
struct DataDirectory: Sendable {
  static let defaultPath = "/var/lib/warren"

  let path: String

  private var settingsFile: String { "\(path)/settings.json" }

  init(_ path: String) {
    self.path = path.hasPrefix("/") ? path : "\(FileManager.default.currentDirectoryPath)/\(path)"
  }

  /// The names that Warren or the file system creates here, and that an interrupted first start may have left behind.
  private static let harmless = [
    "settings.json", "managers.json", "superseded", "drained", "departed", "raft", "security", "worker.sqlite",
    "worker.lock", "containerd",
    "network", "logs", "tasks", "volumes", "paths", "backup-cache", "leases", "takeovers", "events", "usage",
    "alive", "returned-leases", "lost+found",
  ]

  /// The names of the directory's entries, sorted.
  var names: [String] { ((try? FileManager.default.contentsOfDirectory(atPath: path)) ?? []).sorted() }

  /// The entries that Warren did not create.
  var foreignNames: [String] {
    names.filter { name in
      !Self.harmless.contains { name == $0 || name.hasPrefix("\($0).") || name.hasPrefix("\($0)-") }
    }
  }

  /// Throws if the directory has files that Warren did not create. A new node would restrict the directory's
  /// permissions and delete those files.
  func checkVacant() throws {
    guard let foreign = foreignNames.first else { return }
    throw WarrenError(
      .failedPrecondition,
      "\(path) is neither empty nor a data directory (it has \(foreign) in it); name an empty or new one with --data-dir"
    )
  }

  /// Creates the directory with mode 0700, or restricts an existing one to that mode.
  func prepare() throws {
    var made = ""
    for component in self.path.split(separator: "/") {
      made += "/\(component)"
      guard mkdir(made, made == self.path ? 0o700 : 0o755) != 0, errno != EEXIST else { continue }
      throw Self.failure("make", made)
    }
    var info = stat()
    guard stat(self.path, &info) == 0 else { throw Self.failure("look at", self.path) }
    guard info.st_mode & S_IFMT == S_IFDIR else {
      throw WarrenError(.failedPrecondition, "\(self.path) is not a directory; name another one with --data-dir")
    }
    guard info.st_uid == geteuid() else {
      throw WarrenError(
        .permissionDenied,
        "\(self.path) belongs to another user; run as that user, or name another directory with --data-dir")
    }
    if info.st_mode & 0o077 != 0, chmod(self.path, 0o700) != 0 { throw Self.failure("close", self.path) }
  }

  /// Runs `attempt` to join a cluster. If the cluster refuses the node, deletes the files that the attempt created, but
  /// only if the directory was empty before. Otherwise the directory may hold the key from an earlier attempt that the
  /// cluster accepted, but whose response was lost.
  func emptied<Result>(afterRefusalOf attempt: () async throws -> Result) async throws -> Result {
    let (wasThere, wasEmpty) = (FileManager.default.fileExists(atPath: path), names.isEmpty)
    do { return try await attempt() } catch let error as WarrenError where error.reason == .notTakenIn && wasEmpty {
      for name in names where Self.harmless.contains(name) {
        try? FileManager.default.removeItem(atPath: "\(path)/\(name)")
      }
      if !wasThere { rmdir(path) }
      throw error
    }
  }

  /// Returns nil if no settings are stored.
  func settings() throws -> DaemonSettings? {
    guard let data = FileManager.default.contents(atPath: settingsFile) else { return nil }
    do { return try JSONDecoder().decode(DaemonSettings.self, from: data) } catch {
      throw WarrenError(
        .dataLoss,
        "\(settingsFile) cannot be read; correct it or remove it, and give this node's options on the command line",
        cause: error)
    }
  }

  /// Writes the settings atomically and durably.
  func keep(_ settings: DaemonSettings) throws {
    if let kept = try? self.settings(), kept == settings { return }
    let data = try PrivateFile.json(settings)
    let temporary = "\(settingsFile).new"
    let file = open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600)
    guard file >= 0 else { throw Self.failure("write", temporary) }
    let written = write(file, data, data.count)
    guard written == data.count, fsync(file) == 0, rename(temporary, settingsFile) == 0 else {
      let failure = Self.failure("write", settingsFile)
      close(file)
      throw failure
    }
    close(file)
    let directory = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    if directory >= 0 {
      fsync(directory)
      close(directory)
    }
  }

  private static func failure(_ verb: String, _ path: String) -> WarrenError {
    let (code, advice): (WarrenError.Code, String) =
      switch errno {
      case EACCES, EPERM: (.permissionDenied, "run as root")
      case ENOSPC, EDQUOT: (.resourceExhausted, "free some space")
      case EROFS: (.failedPrecondition, "mount it writable")
      default: (.failedPrecondition, "check the path")
      }
    return WarrenError(
      code,
      "cannot \(verb) \(path); \(String(cString: strerror(errno))); \(advice), or name another directory with --data-dir"
    )
  }
}
