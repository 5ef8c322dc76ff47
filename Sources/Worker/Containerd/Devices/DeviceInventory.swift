package import ClusterModel
import Glibc

/// Lists the node's devices for the scheduler. It reads them again only when a directory or a CDI file has changed.
package actor DeviceInventory {
  private static let mostNames = 256
  private static let mostProblems = 5

  private var devices = NodeDevices()
  /// The ctime of each path that `devices` was read from. Nil forces the path to be read again.
  private var stamps: [String: Int?] = ["/dev": nil]

  package init() {}

  package func current() -> NodeDevices {
    if stamps.allSatisfy({ $0.value == Self.changeTime(of: $0.key) }) { return devices }
    stamps = [:]
    for directory in CDIRegistry.directories {
      watch(directory)
      for file in CDIRegistry.files(in: directory) { watch(file) }
    }
    let registry = CDIRegistry()
    devices.cdiNames = Array(registry.names.prefix(Self.mostNames))
    devices.problems = registry.problems.prefix(Self.mostProblems).map { $0.clipped(toBytes: 300) }
    devices.paths = paths(in: "/dev")
    if devices.approximateBytes > NodeDevices.mostBytes { devices.paths = ["/dev/*"] }
    while devices.approximateBytes > NodeDevices.mostBytes { devices.cdiNames.removeLast() }
    return devices
  }

  private func paths(in directory: String) -> [String] {
    watch(directory)
    return fileNames(in: directory).sorted().map { "\(directory)/\($0)" }.filter(NodeDevices.isListed).flatMap { path in
      var status = stat()
      if lstat(path, &status) == 0, status.st_mode & S_IFMT == S_IFDIR { return paths(in: path) }
      guard stat(path, &status) == 0 else { return [] }
      switch status.st_mode & S_IFMT {
      case S_IFCHR, S_IFBLK: return [path]
      // This is a link to a directory. It could lead anywhere, so list it as a wildcard instead of following it.
      case S_IFDIR: return ["\(path)/*"]
      default: return []
      }
    }
  }

  private func watch(_ path: String) {
    let changed = Self.changeTime(of: path)
    // Do not cache a very recent ctime. It is in whole seconds, so another change in the same second would be missed.
    stamps.updateValue(abs(time(nil) - changed) < 2 ? nil : changed, forKey: path)
  }

  /// The file's ctime in seconds; 0 if there is no such file.
  private static func changeTime(of path: String) -> Int {
    var status = stat()
    return stat(path, &status) == 0 ? status.st_ctim.tv_sec : 0
  }
}
