import ClusterModel
import ClusterSecurity
import Glibc
import NIOConcurrencyHelpers
import RaftStorage

/// A marker file that says that the cluster was recovered or restored without this manager. The manager must never run
/// again, because it could form a second cluster with other managers that were left out.
struct SupersededMark {
  private let dataDirectory: String
  private var file: PrivateFile { PrivateFile("\(dataDirectory)/\(Self.name)") }
  static let name = "superseded"
  /// The data directories in which the marker file could not be written, for example on a full disk. This process acts
  /// as if the file existed there, and stops the tasks that have data.
  private static let unwritten = NIOLockedValueBox<Set<String>>([])

  init(_ dataDirectory: String) { self.dataDirectory = dataDirectory }

  var exists: Bool { (try? file.read()) != nil || Self.unwritten.withLockedValue { $0.contains(dataDirectory) } }

  /// - Throws: `notFound` if the marker file exists. A directory without a node gives the same error, and systemd does
  ///   not restart the daemon after its exit code.
  func check() throws(WarrenError) {
    guard let bytes = try file.read() else { return }
    throw WarrenError(.notFound, error(by: String(decoding: bytes, as: UTF8.self)).message)
  }

  /// Writes the mark durably.
  /// - Parameter manager: the address of a manager of the recovered cluster.
  func write(by manager: String) throws(WarrenError) {
    do { try file.write(Array(manager.utf8)) } catch {
      Self.unwritten.withLockedValue { _ = $0.insert(dataDirectory) }
      throw error
    }
  }

  /// Lets a manager that was left out of a recovery join again: moves its Raft log aside and deletes its identity, but
  /// leaves its containers. Does nothing without the marker file, and can be repeated after an interruption.
  /// - Throws: `failedPrecondition` while a daemon uses the directory.
  func setAside() throws {
    guard try file.read() != nil else { return }
    try LogDatabase.giveUp(dataDirectory: dataDirectory)
    // The mark is removed last. Its removal becomes durable when the new log is created.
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
