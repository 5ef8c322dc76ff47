import ClientKit
import CommandKit
import Foundation
import ProgramSupport

/// The store of a user who is not root, where no setting chooses its driver.
///
/// Old builders, such as Debian 12's, then take `vfs`, which copies the whole image for each step of a build.
struct RootlessStorage {
  private let settings: URL
  private let directory: URL

  /// Nil for root, and if a setting exists: containers-storage.conf(5).
  init?() {
    let environment = Environment.process
    guard geteuid() != 0, let home = environment["HOME"] else { return nil }
    settings = URL(filePath: (environment["XDG_CONFIG_HOME"] ?? "\(home)/.config") + "/containers/storage.conf")
    directory = URL(filePath: (environment["XDG_DATA_HOME"] ?? "\(home)/.local/share") + "/containers/storage")
    let files = [settings.path, "/etc/containers/storage.conf", "/usr/share/containers/storage.conf"]
    if files.contains(where: FileManager.default.fileExists) { return nil }
    if environment["STORAGE_DRIVER"] ?? environment["CONTAINERS_STORAGE_CONF"] != nil { return nil }
  }

  /// Almost any command of the builder creates the store.
  var exists: Bool { FileManager.default.fileExists(atPath: directory.path) }

  /// Chooses `overlay` for a new store if it works, and gives advice for an existing one. The choice goes into the
  /// user's settings, so that the builder finds the same images when it is run by hand.
  func preferOverlay(for tool: BuildahTool) async throws {
    if exists, !FileManager.default.fileExists(atPath: "\(directory.path)/vfs-images") { return }
    let parent = directory.deletingLastPathComponent()
    try FileManager.default.createDirectory(at: parent, withIntermediateDirectories: true)
    // The trial store is on the real one's file system, which has to support overlays too.
    let works = try await LocalProgram.withTemporaryDirectory(in: parent.path) { trial in
      try await tool.accepts("COPY Dockerfile /", environment: ["STORAGE_DRIVER": "overlay", "XDG_DATA_HOME": trial])
    }
    guard works == true else { return }
    if exists {
      let path = directory.path.shellWord
      return Terminal.warn(
        "\(tool.program)'s store uses vfs, which copies the whole image for each step; unless you need its images, "
          + "containers or volumes, let the next build start one with overlays: mv -T \(path) \(path).old")
    }
    try FileManager.default.createDirectory(at: settings.deletingLastPathComponent(), withIntermediateDirectories: true)
    try "[storage]\ndriver = \"overlay\"\n".write(to: settings, atomically: true, encoding: .utf8)
    Terminal.notes(["\(tool.program)'s new store uses overlays; the setting is in \(settings.path)"])
  }
}
