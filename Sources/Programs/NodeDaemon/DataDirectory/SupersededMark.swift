import ClusterModel
import ClusterSecurity
import Glibc
import NIOConcurrencyHelpers
import RaftStorage

/// Says in a manager's data directory that its cluster was recovered or restored without it: it must not run any more,
/// not even with others of its time, who could elect a leader together.
struct SupersededMark {
  private let dataDirectory: String
  private var file: PrivateFile { PrivateFile("\(dataDirectory)/\(Self.name)") }
  static let name = "superseded"
  /// The data directories that had no room for the mark. This process still stops their tasks with data.
  private static let unwritten = NIOLockedValueBox<Set<String>>([])

  init(_ dataDirectory: String) { self.dataDirectory = dataDirectory }

  var exists: Bool { (try? file.read()) != nil || Self.unwritten.withLockedValue { $0.contains(dataDirectory) } }

  /// - Throws: `notFound` when it is there, as of a directory without a node: after that exit code the systemd unit
  ///   does not try again.
  func check() throws(WarrenError) {
    guard let bytes = try file.read() else { return }
    throw WarrenError(.notFound, error(by: String(decoding: bytes, as: UTF8.self)).message)
  }

  /// Durable when this returns.
  /// - Parameter manager: where one of the new group is reached.
  func write(by manager: String) throws(WarrenError) {
    do { try file.write(Array(manager.utf8)) } catch {
      Self.unwritten.withLockedValue { _ = $0.insert(dataDirectory) }
      throw error
    }
  }

  /// For a machine that joins anew: its log is kept aside, its identity is forgotten, and what it runs stays. Nothing
  /// is done when there is no mark; what was interrupted is done by the next attempt.
  /// - Throws: `failedPrecondition` while a daemon uses the directory.
  func setAside() throws {
    guard try file.read() != nil else { return }
    try LogDatabase.giveUp(dataDirectory: dataDirectory)
    // The last one is durable with the log that is made next.
    for name in ["security/identity", "managers.json", Self.name] { unlink("\(dataDirectory)/\(name)") }
  }

  func error(by manager: String) -> WarrenError {
    let place = manager.isEmpty ? "" : " by the manager at \(manager)"
    return WarrenError(
      .failedPrecondition,
      "the cluster was recovered or restored without this manager, which must not take part any more; "
        + "it was notified\(place); its tasks with data are stopped, the data stays, and other tasks keep running; "
        + "to use the machine as a worker, as in a cluster of two: warren leave --force --data-dir \(dataDirectory), "
        + "then warren worker start --manager HOST:8080 --token-file FILE --data-dir \(dataDirectory); "
        + "as one of three or more managers: "
        + "warren manager join --leader HOST:8080 --token-file FILE --data-dir \(dataDirectory)")
  }
}
