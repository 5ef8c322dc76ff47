import ClusterModel
import Foundation

/// A directory in memory, for secrets that a program reads only from a file.
package struct PrivateDirectory: Sendable {
  private let root: String
  package let path: String

  /// Chooses a new path, and removes the directories that dead processes have left behind.
  package init(for program: String) {
    root = "/run/warren/\(program)"
    path = "\(root)/\(getpid())-\(UUID().uuidString)"
    for name in (try? FileManager.default.contentsOfDirectory(atPath: root)) ?? [] {
      if FileManager.default.fileExists(atPath: "/proc/\(name.prefix { $0 != "-" })") { continue }
      try? FileManager.default.removeItem(atPath: "\(root)/\(name)")
    }
  }

  /// - Parameter name: a relative path.
  /// - Returns: the file's path.
  @discardableResult
  package func write(_ bytes: [UInt8], as name: String) throws -> String {
    let files = FileManager.default
    let file = "\(path)/\(name)"
    do {
      try files.createDirectory(at: URL(filePath: file).deletingLastPathComponent(), withIntermediateDirectories: true)
      try files.setAttributes([.posixPermissions: 0o700], ofItemAtPath: path)
      try Data(bytes).write(to: URL(filePath: file))
      try files.setAttributes([.posixPermissions: 0o600], ofItemAtPath: file)
    } catch {
      throw WarrenError(.failedPrecondition, "cannot write to \(root); check that /run has room", cause: error)
    }
    return file
  }

  /// Changes the owner of the directory and its contents to this user, and to the group with the same ID.
  package func setOwner(_ user: UInt32) throws {
    for name in try FileManager.default.subpathsOfDirectory(atPath: path) + ["."] {
      guard lchown("\(path)/\(name)", user, user) == 0 else {
        throw WarrenError(.failedPrecondition, "cannot give \(path) to user \(user); run the daemon as root")
      }
    }
  }

  package func remove() { try? FileManager.default.removeItem(atPath: path) }
}
