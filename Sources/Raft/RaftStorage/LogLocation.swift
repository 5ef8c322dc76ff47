package import ClusterModel
import Glibc

/// The paths of a log's files, and the error messages about them.
package struct LogLocation: Sendable {
  package let dataDirectory: String
  /// Whether the cluster has other managers. Errors about a damaged log give different advice in that case.
  var isAmongOthers = false

  package init(dataDirectory: String) { self.dataDirectory = dataDirectory }

  func among(_ others: Bool) -> LogLocation {
    var location = self
    location.isAmongOthers = others
    return location
  }

  package var directory: String { dataDirectory + "/raft" }
  package var database: String { directory + "/log.sqlite" }
  var writeAheadLog: String { database + "-wal" }
  var mark: String { directory + "/log.mark" }
  /// The directory in which a new database is built. It is renamed to `directory` once it is complete.
  var unfinished: String { dataDirectory + "/raft.unfinished" }

  func lock() throws -> DirectoryLock {
    try DirectoryLock(path: dataDirectory + "/raft.lock", dataDirectory: dataDirectory)
  }

  /// Returns `raft.old-N`, the directory in which the Nth recovery keeps the old log.
  func setAside(_ number: Int) -> String { "\(directory).old-\(number)" }

  /// The highest N among the `raft.old-N` directories, or 0 if there are none. Lower numbers may have been deleted.
  var lastSetAside: Int {
    let prefix = "raft.old-"
    let names = (try? FileSystem.list(dataDirectory)) ?? []
    return names.filter { $0.hasPrefix(prefix) }.compactMap { Int($0.dropFirst(prefix.count)) }.max() ?? 0
  }

  /// Whether a recovery moved the damaged log away, but stopped before putting the new log in place.
  var recoveryWasInterrupted: Bool {
    !FileSystem.exists(directory) && FileSystem.exists(unfinished) && lastSetAside > 0
  }

  /// Invalidates a log that has lost acknowledged entries, by removing its `AcknowledgedMark`. A manager with peers
  /// refuses to open a log without that file.
  package func disown() throws {
    guard unlink(mark) == 0 || errno == ENOENT else { throw FileSystem.failure("remove", mark) }
    try FileSystem.sync(directory)
  }

  package var recoverCommand: String { "warren cluster recover --data-dir \(dataDirectory)" }

  package func damage(_ what: String, cause: (any Error)? = nil) -> WarrenError {
    let advice =
      isAmongOthers
      ? adviceAmongOthers
      : "To lose nothing, restore a copy of \(directory). To keep the intact part, see what would be lost with: \(recoverCommand)"
    return WarrenError(
      .dataLoss, "The cluster's log in \(directory) is damaged: \(what) Nothing was changed. \(advice)", cause: cause)
  }

  var adviceAmongOthers: String {
    "This manager is one of several, which rely on all that it acknowledged: it must not run with this log, a part or a copy of it, "
      + "but must rejoin as a new member: warren manager rejoin --data-dir \(dataDirectory)"
  }
}
