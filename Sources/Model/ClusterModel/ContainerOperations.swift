/// What a manager asks of a task's container. None of it runs a program of the image.
package protocol ContainerOperations: Sendable {
  /// Writes a tar archive of a path of a running or stopped task.
  func copy(_ source: CopySource, from task: TaskID, to write: @escaping ArchiveWriter) async throws
  /// Unpacks a tar archive in a running or stopped task, and returns when it is on disk.
  func copy(_ archive: @escaping ArchiveSource, to destination: CopyDestination, in task: TaskID) async throws
  func processes(of task: TaskID) async throws -> [TaskProcess]
  /// Signals the first process.
  /// - Parameter signal: `SIGHUP`, `hup` or `1`.
  func send(signal: String, to task: TaskID) async throws
}

package struct CopySource: Sendable, Equatable {
  package var path: String
  /// Whether a link at the path's end is copied as its target.
  package var followsLink: Bool

  package init(path: String, followsLink: Bool = false) {
    self.path = path
    self.followsLink = followsLink
  }
}

package struct CopyDestination: Sendable, Equatable {
  package var path: String
  /// The archive's only top member, which becomes `path` unless that is a directory. Nil for any archive.
  package var sourceName: String?
  /// The container's user owns the files, unless that is root.
  package var chownsToUser: Bool

  package init(path: String, sourceName: String?, chownsToUser: Bool = false) {
    self.path = path
    self.sourceName = sourceName
    self.chownsToUser = chownsToUser
  }
}

package struct TaskProcess: Sendable, Equatable {
  /// On the node.
  package var pid: Int32
  package var parentPID: Int32 = 0
  package var user = ""
  package var age = Duration.zero
  package var cpuTime = Duration.zero
  package var residentBytes: Int64 = 0
  package var command = ""

  package init(pid: Int32) { self.pid = pid }
}
