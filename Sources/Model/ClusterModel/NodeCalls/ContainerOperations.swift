/// The calls that a manager makes on a task's container. None of them runs a program from the image.
package protocol ContainerOperations: Sendable {
  /// Writes a tar archive of a path of a running or stopped task.
  func copy(_ source: CopySource, from task: TaskID, to write: @escaping ArchiveWriter) async throws
  /// Unpacks a tar archive in a running or stopped task, and returns when it is on disk.
  func copy(_ archive: @escaping ArchiveSource, to destination: CopyDestination, in task: TaskID) async throws
  func processes(of task: TaskID) async throws -> [TaskProcess]
  /// Sends a signal to the container's main process.
  /// - Parameter signal: `SIGHUP`, `hup` or `1`.
  func send(signal: String, to task: TaskID) async throws
}

package struct CopySource: Sendable, Equatable {
  package var path: String
  /// Whether a symbolic link at the end of the path is followed, so that its target is copied.
  package var followsLink: Bool

  package init(path: String, followsLink: Bool = false) {
    self.path = path
    self.followsLink = followsLink
  }
}

package struct CopyDestination: Sendable, Equatable {
  package var path: String
  /// The name of the archive's only top-level entry. As with `cp`, the entry is unpacked into `path` if that is a
  /// directory, and as `path` otherwise. Nil allows any entries, and `path` must then be a directory.
  package var sourceName: String?
  /// Whether the container's user becomes the owner of the files. If this is false, or that user is root, the files
  /// keep the owners recorded in the archive.
  package var chownsToUser: Bool

  package init(path: String, sourceName: String?, chownsToUser: Bool = false) {
    self.path = path
    self.sourceName = sourceName
    self.chownsToUser = chownsToUser
  }
}

package struct TaskProcess: Sendable, Equatable {
  /// The process id in the node's PID namespace, not the one inside the container.
  package var pid: Int32
  package var parentPID: Int32 = 0
  package var user = ""
  package var age = Duration.zero
  package var cpuTime = Duration.zero
  package var residentBytes: Int64 = 0
  package var command = ""

  package init(pid: Int32) { self.pid = pid }
}
