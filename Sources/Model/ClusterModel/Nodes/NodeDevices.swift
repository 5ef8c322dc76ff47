/// The devices that a node can give to containers. Any number of containers may share one.
package struct NodeDevices: Hashable, Sendable {
  package static let mostBytes = 32 << 10
  /// Path prefixes of devices that nodes do not list, because they are numerous or change all the time.
  private static let unlistedPrefixes =
    ["block", "char", "cpu", "fd", "loop", "mqueue", "pts", "ram", "shm", "std", "vcs"].map { "/dev/\($0)" }
    + (0...9).map { "/dev/tty\($0)" }

  /// Device paths below `/dev`. A trailing `*` matches any suffix.
  package var paths: [String] = []
  package var cdiNames: [String] = []
  /// The reasons why some Container Device Interface (CDI) files on the node cannot be used.
  package var problems: [String] = []

  package init() {}

  package var approximateBytes: Int { (paths + cdiNames + problems).reduce(0) { $0 + $1.utf8.count + 2 } }

  package static func isListed(_ path: String) -> Bool {
    path.hasPrefix("/dev/") && !unlistedPrefixes.contains(where: path.hasPrefix)
  }

  /// Whether the node has the device. Nodes do not report some paths, such as `/dev/loop0`. Those count as present
  /// here, and are checked only when the container starts.
  fileprivate func has(_ source: String) -> Bool {
    guard source.hasPrefix("/") else { return cdiNames.contains(source) }
    return !Self.isListed(source)
      || paths.contains { $0.isWithin(source) || $0.hasSuffix("*") && source.hasPrefix($0.dropLast()) }
  }
}

extension ClusterNode {
  /// The first device that the container requires and the node lacks.
  package func missingDevice(of container: ContainerSpec) -> String? {
    lacking(container.devices.filter { !container.isOptional(device: $0) }).first
  }

  /// The optional devices that the node lacks. The container starts there without them.
  package func skippedDevices(of container: ContainerSpec) -> [String] {
    lacking(container.devices.filter(container.isOptional(device:)))
  }

  /// Returns the devices that the node lacks. If it reports none, all device paths count as present.
  private func lacking(_ devices: [String]) -> [String] {
    let sources = devices.map { $0.hasPrefix("/") ? String($0.prefix { $0 != ":" }).normalisedPath : $0 }
    return sources.filter { !(description.devices?.has($0) ?? $0.hasPrefix("/")) }
  }
}

extension ContainerSpec {
  /// Whether the container can start without the device. As in Docker, devices are optional only for a privileged
  /// container, which gets all host devices anyway. Remapped paths and CDI devices are always required.
  package func isOptional(device: String) -> Bool {
    options.isPrivileged && Set(device.split(separator: ":").filter { $0.hasPrefix("/") }).count == 1
  }
}
