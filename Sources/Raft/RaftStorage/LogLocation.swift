package import ClusterModel
import Glibc

/// Where the parts of a log are, and the words for what can be wrong with them.
package struct LogLocation: Sendable {
  package let dataDirectory: String
  /// Other members count on what this one has acknowledged.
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
  /// Holds a database being made; it becomes `directory` when it is whole.
  var unfinished: String { dataDirectory + "/raft.unfinished" }

  func lock() throws -> DirectoryLock {
    try DirectoryLock(path: dataDirectory + "/raft.lock", dataDirectory: dataDirectory)
  }

  /// Where the number-th log was moved that a recovery replaced.
  func setAside(_ number: Int) -> String { "\(directory).old-\(number)" }

  /// The number of the newest of them; 0 without any. Older ones may have been removed.
  var lastSetAside: Int {
    let prefix = "raft.old-"
    let names = (try? FileSystem.list(dataDirectory)) ?? []
    return names.filter { $0.hasPrefix(prefix) }.compactMap { Int($0.dropFirst(prefix.count)) }.max() ?? 0
  }

  /// The damaged log was moved away and the new one not yet put in its place.
  var recoveryWasInterrupted: Bool {
    !FileSystem.exists(directory) && FileSystem.exists(unfinished) && lastSetAside > 0
  }

  /// Has every later start refuse the log, as that of one of several whose files are a copy: it lacks what its member
  /// has acknowledged.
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
