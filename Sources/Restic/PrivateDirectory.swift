import ClusterModel
import Foundation

/// A directory in memory, for secrets that restic or ssh read only from a file.
struct PrivateDirectory {
  private static let root = "/run/warren/restic"
  private let path = "\(root)/\(getpid())-\(UUID().uuidString)"

  /// Also removes what killed processes have left.
  init() {
    for name in (try? FileManager.default.contentsOfDirectory(atPath: Self.root)) ?? [] {
      if FileManager.default.fileExists(atPath: "/proc/\(name.prefix { $0 != "-" })") { continue }
      try? FileManager.default.removeItem(atPath: "\(Self.root)/\(name)")
    }
  }

  /// - Returns: the file's path.
  func write(_ bytes: [UInt8], as name: String) throws -> String {
    let files = FileManager.default
    let file = "\(path)/\(name)"
    do {
      try files.createDirectory(atPath: path, withIntermediateDirectories: true)
      try files.setAttributes([.posixPermissions: 0o700], ofItemAtPath: path)
      try Data(bytes).write(to: URL(filePath: file))
      try files.setAttributes([.posixPermissions: 0o600], ofItemAtPath: file)
    } catch {
      throw WarrenError(.failedPrecondition, "cannot write to \(Self.root); check that /run has room", cause: error)
    }
    return file
  }

  func remove() { try? FileManager.default.removeItem(atPath: path) }
}
