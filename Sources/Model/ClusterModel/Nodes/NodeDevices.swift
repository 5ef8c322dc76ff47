/// The devices that a node can give to containers. Any number of containers may share one.
package struct NodeDevices: Hashable, Sendable {
  package static let mostBytes = 32 << 10
  /// Nodes do not list these, because every machine has many, or they change all the time.
  private static let unlistedPrefixes =
    ["block", "char", "cpu", "fd", "loop", "mqueue", "pts", "ram", "shm", "std", "vcs"].map { "/dev/\($0)" }
    + (0...9).map { "/dev/tty\($0)" }

  /// Paths below `/dev`. One that ends in `*` stands for all that begin with the rest.
  package var paths: [String] = []
  package var cdiNames: [String] = []
  /// Why files of the Container Device Interface cannot be used.
  package var problems: [String] = []

  package init() {}

  package var approximateBytes: Int { (paths + cdiNames + problems).reduce(0) { $0 + $1.utf8.count + 2 } }

  package static func isListed(_ path: String) -> Bool {
    path.hasPrefix("/dev/") && !unlistedPrefixes.contains(where: path.hasPrefix)
  }

  /// A path that nodes do not list counts as present. The container's start checks it.
  fileprivate func has(_ source: String) -> Bool {
    guard source.hasPrefix("/") else { return cdiNames.contains(source) }
    return !Self.isListed(source)
      || paths.contains { $0.isWithin(source) || $0.hasSuffix("*") && source.hasPrefix($0.dropLast()) }
  }
}

extension ClusterNode {
  /// The first device that the node lacks, and without which the container cannot start there.
  package func missingDevice(of container: ContainerSpec) -> String? {
    lacking(container.devices.filter { !maySkip($0, of: container) }).first
  }

  /// The devices that the node lacks, and without which the container starts there.
  package func skippedDevices(of container: ContainerSpec) -> [String] {
    lacking(container.devices.filter { maySkip($0, of: container) })
  }

  /// An older worker fails the start.
  private func maySkip(_ device: String, of container: ContainerSpec) -> Bool {
    description.featureLevel >= .operability && container.isOptional(device: device)
  }

  /// A node before 0.5.0 reports no devices, and may have any path.
  private func lacking(_ devices: [String]) -> [String] {
    let sources = devices.map { $0.hasPrefix("/") ? String($0.prefix { $0 != ":" }).normalisedPath : $0 }
    return sources.filter { !(description.devices?.has($0) ?? $0.hasPrefix("/")) }
  }
}

extension ContainerSpec {
  /// A privileged container gets all of the node's devices under their own paths. So, as in Docker, only an entry that
  /// gives a device another path, or names a CDI device, requires that it exists.
  package func isOptional(device: String) -> Bool {
    options.isPrivileged && Set(device.split(separator: ":").filter { $0.hasPrefix("/") }).count == 1
  }
}
