import Foundation

/// A directory with one subdirectory for each task or container.
struct DirectoryEntries: Sendable {
  let root: String

  var names: Set<String> { Set((try? FileManager.default.contentsOfDirectory(atPath: root)) ?? []) }

  func path(_ name: String) -> String { "\(root)/\(name)" }

  /// Removes the subdirectory. Succeeds if it is already gone.
  func remove(_ name: String) throws {
    do { try FileManager.default.removeItem(atPath: path(name)) } catch {
      if FileManager.default.fileExists(atPath: path(name)) { throw error }
    }
  }
}
