package import ClusterModel
import VolumeStorage

/// A local disk that holds one of Warren's directories, or a path that a service writes to. The bind mounts and Btrfs
/// subvolumes of one file system are one disk, and so are the datasets of one ZFS pool.
package struct WatchedDisk: Sendable {
  /// A path on the disk.
  struct Place: Sendable {
    var path: String
    var mount: MountTable.Entry
    var space: DiskSpace
    /// The device number of the path's files. Each Btrfs subvolume has its own.
    var device: UInt64 = 0
    /// Whether the path is one of Warren's directories.
    var isOwn = false
    /// The services that write to the path.
    var services: Set<String> = []
  }

  /// Paths of one file system whose free space differs by this much count as separate disks, since one has a quota.
  private static let quotaMargin: UInt64 = 64 << 20
  /// A mount may hang for good, and each attempt then costs a thread. So a lookup that hangs is rarely repeated.
  private static let lookups = TimedCalls(timeout: .seconds(3), retryAfter: .seconds(3600))

  private(set) var places: [Place]
  /// The space of the largest place, because the size of a ZFS dataset omits what the other datasets use.
  package private(set) var space: DiskSpace
  /// Identifies the disk in reports: the first of Warren's directories on it, or else its first mount point.
  package let directory: String
  private var hasFencedData = false

  private init(_ place: Place, directory: String) {
    places = [place]
    space = place.space
    self.directory = directory
  }

  package var isOwn: Bool { places.contains(where: \.isOwn) }
  /// The name under which the usage history records the disk.
  var historyName: String { "/disk-\(directory.stableHash)" }
  var services: [String] { Set(places.flatMap(\.services)).sorted() }

  /// Whether a probe writes to the disk. That keeps an idle disk from spinning down, so it needs a reason: requests in
  /// flight, which Btrfs and ZFS do not show, or data whose failover depends on the answer.
  func takesProbeWrite(isBusy: Bool) -> Bool { isOwn || isBusy || hasFencedData }

  func noting(fencedPaths: [String]) -> WatchedDisk {
    var disk = self
    disk.hasFencedData = places.contains { place in fencedPaths.contains { place.path.overlaps(path: $0) } }
    return disk
  }

  /// - Parameter now: the value for `ranOutAt`, if the disk has run out of space.
  /// - Returns: nil if the disk has room, and will not be full soon.
  package func fault(daysUntilFull: Int, now: Timestamp) -> DiskFault? {
    guard space.isLow || daysUntilFull > 0 else { return nil }
    var fault = DiskFault(space.isLow ? (space.isFull ? .full : .low) : .filling, directory: directory)
    fault.isOwn = isOwn
    fault.fileSystem = places.first?.mount.type ?? ""
    fault.lacksInodes = space.lacksInodes
    fault.daysUntilFull = space.isLow ? 0 : daysUntilFull
    fault.ranOutAt = space.hasRunOut ? now : nil
    fault.services = services
    fault.paths = places.filter { !$0.services.isEmpty }.map(\.path)
    return fault
  }

  /// - Parameter volumes: the directory of the node's volumes, and the services that write to them.
  package func stall(volumes: (directory: String, writers: Set<String>), now: Timestamp) -> DiskFault {
    var fault = DiskFault(.stalled, directory: directory)
    fault.ranOutAt = now + StallDetector.stallTime * -1
    fault.isOwn = isOwn
    fault.fileSystem = places.first?.mount.type ?? ""
    fault.services = (places.contains { $0.path == volumes.directory } ? volumes.writers : []).union(services).sorted()
    fault.paths = places.filter { !$0.services.isEmpty }.map(\.path)
    return fault
  }

  /// Groups the places by disk, and leaves out the disks that neither Warren nor a service writes to.
  static func group(_ places: [Place]) -> [WatchedDisk] {
    let written = places.filter { !$0.isOwn && !$0.services.isEmpty && $0.mount.isWritableAndLocal }
    let others = places.filter { !$0.isOwn && $0.services.isEmpty }
    var disks: [WatchedDisk] = []
    for place in places.filter(\.isOwn) + written.sorted(by: { ($0.mount.point, $0.path) < ($1.mount.point, $1.path) })
      + others
    {
      if let index = disks.firstIndex(where: { $0.holds(place) }) {
        disks[index].places.append(place)
        if place.space.totalBytes > disks[index].space.totalBytes { disks[index].space = place.space }
      } else if place.isOwn || !place.services.isEmpty {
        // A directory with a quota has the same mount point as the rest of its file system.
        let usesPath = place.isOwn || disks.contains { $0.directory == place.mount.point }
        disks.append(Self(place, directory: usesPath ? place.path : place.mount.point))
      }
    }
    return disks
  }

  private func holds(_ place: Place) -> Bool {
    let free = (space.freeBytes, place.space.freeBytes)
    return places.first?.mount.disk == place.mount.disk && max(free.0, free.1) - min(free.0, free.1) < Self.quotaMargin
  }

  /// Finds the disks of Warren's directories and of `paths`, with the disks that are mounted inside `paths`.
  /// - Parameter paths: host paths, each with the services that write to it.
  /// - Returns: the disks, and the paths whose file system does not answer.
  package static func find(
    own: [String], paths: [String: Set<String>] = [:]
  ) async -> (disks: [WatchedDisk], silent: [String: Set<String>]) {
    let table = (try? MountTable.current()) ?? MountTable("")
    var places = own.compactMap { Place(at: $0, in: table, isOwn: true) }
    var silent: [String: Set<String>] = [:]
    await withTaskGroup(of: (path: String, services: Set<String>, found: [Place]?).self) { group in
      for (path, services) in paths {
        group.addTask {
          let found = try? await lookups.run(path, path) {
            table.localPaths(at: path).compactMap { Place(at: $0, in: table, services: services) }
          }
          return (path, services, found)
        }
      }
      for await (path, services, found) in group {
        if let found { places += found } else if !services.isEmpty { silent[path] = services }
      }
    }
    return (group(places), silent)
  }
}

extension WatchedDisk.Place {
  /// Returns nil if the path does not exist. Blocks.
  fileprivate init?(at path: String, in table: MountTable, isOwn: Bool = false, services: Set<String> = []) {
    guard let mount = table.entry(holding: path), let space = DiskSpace(of: path) else { return nil }
    self.init(path: path, mount: mount, space: space, isOwn: isOwn, services: services)
    device = VolumeDirectories.device(of: path) ?? 0
  }
}

extension [ClusterTask] {
  /// The host paths that the tasks write to, each with its services. Only the newest task of a slot counts, even if it
  /// has ended: a full disk may be why it has, and a job writes to its paths again.
  func writersByPath(in directories: VolumeDirectories) -> [String: Set<String>] {
    let newest = sorted { $0.meta.createdAt > $1.meta.createdAt }.distinct { "\($0.serviceName).\($0.slot)" }
    var writers: [String: Set<String>] = [:]
    for task in newest {
      let temporary = task.spec.writableBinds.map(\.source.normalisedPath).filter { $0 == "/tmp" }
      let devices = task.volumes.filter {
        $0.options.device.hasPrefix("/dev/") && task.spec.container.mount(at: $0.target)?.readOnly != true
      }
      let mounted = devices.compactMap { try? directories.data($0.dataID) }
      for path in task.spec.writtenPaths + temporary + task.writableBoundPaths + mounted {
        writers[path, default: []].insert(task.serviceName)
      }
    }
    return writers
  }
}
