import ClusterModel
import Containerd
import VolumeStorage

/// Measures what uses the space on a node's disks. It writes nothing, and works even while containerd is down.
struct DiskSurvey {
  let runtime: ContainerdRuntime
  let volumes: VolumeDirectories
  let tasks: [ClusterTask]
  let running: [ClusterTask]
  /// Whether to leave out the disks that only services write to.
  let ownDisksOnly: Bool
  let imagesInUse: @Sendable () async throws -> Set<String>

  /// The maximum number of items in a report. If there are more, the smallest items are counted as `other`.
  private static let mostItems = 5000

  func report(_ query: DiskQuery) async -> DiskReport {
    let deadline = ContinuousClock.now + query.timeLimit
    var report = DiskReport()
    var trees: [TreeSizes.Tree] = []
    var images: [DiskItem] = []
    let directories = await runtime.directories()
    let paths = query.disksOnly || query.containersOnly ? [] : volumes.pathTrees(excluding: directories.all)
    let writers = tasks.writersByPath(in: volumes).merging(paths.map { ($0.path, []) }) { writers, _ in writers }
    let found = await WatchedDisk.find(own: directories.all, paths: query.containersOnly ? [:] : writers)
    let disks = found.disks.filter { $0.isOwn || !ownDisksOnly }
    let places = disks.flatMap { disk in disk.places.map { (place: $0, disk: disk.directory) } }
    let diskOfDevice = Dictionary(places.map { ($0.place.device, $0.disk) }) { first, _ in first }
    report.disks = disks.map(NodeDisk.init).sorted(on: \.directory)
    let unanswered =
      ownDisksOnly ? [] : found.silent.keys.sorted().map { "\($0) was not measured; its file system does not answer" }
    report.notes = unanswered
    if query.disksOnly { return report }
    do {
      (trees, images) = try await withDeadline(query.timeLimit / 2) { try await askContainerd(query) }
    } catch {
      let reason = error is DeadlineExceeded ? "containerd did not answer in time" : WarrenError.message(of: error)
      report.notes.append("images and containers were not measured; \(reason)")
    }
    if !query.containersOnly { trees += ownTrees }
    for index in trees.indices {
      trees[index].item.disk = VolumeDirectories.device(of: trees[index].path).flatMap { diskOfDevice[$0] } ?? ""
    }
    trees += disks.flatMap { outermost(of: paths, on: $0) }
    let imageDisk = directories.containerd.flatMap(VolumeDirectories.device).flatMap { diskOfDevice[$0] }
    for index in images.indices { images[index].disk = imageDisk ?? "" }

    let measured = await TreeSizes.measure(trees, within: max(deadline - .now, .zero))
    let deleted = query.containersOnly ? [] : await deletedOpenFiles(on: diskOfDevice)
    let items = (measured.filter { $0.files > 0 || $0.isPartial } + images + deleted).sorted { $0.bytes > $1.bytes }
    report.items = Array(items.prefix(Self.mostItems))
    if !query.containersOnly, report.notes == unanswered {
      report.items += disks.compactMap { rest(of: $0, beside: report.items) }
      report.items.sort { $0.bytes > $1.bytes }
    }
    return report
  }

  private func askContainerd(_ query: DiskQuery) async throws -> (trees: [TreeSizes.Tree], images: [DiskItem]) {
    let kept = try await runtime.containerStore.keptFiles()
    var trees: [TreeSizes.Tree] = []
    // Tasks that have inherited their files share them with their predecessors. Count them for the newest task.
    for task in tasks.sorted(on: \.meta.createdAt).reversed().distinct(by: \.filesID) {
      let name = ContainerdRuntime.keptFiles(of: task.filesID)
      let directory = kept[name] == nil ? nil : try await runtime.containerStore.keptFilesDirectory(name)
      let item = DiskItem(.container, name: task.displayName, id: task.id.rawValue)
      if let directory { trees.append(TreeSizes.Tree(item, at: directory)) }
    }
    return (trees, query.containersOnly ? [] : try await runtime.images.diskItems(inUse: try await imagesInUse()))
  }

  /// The deleted files that containers still hold open. They use space, but no directory walk finds them.
  private func deletedOpenFiles(on disks: [UInt64: String]) async -> [DiskItem] {
    let root = await runtime.directories().containerd.flatMap(VolumeDirectories.device) ?? 0
    let found = try? await onOwnThread { [running, containers = runtime.containerStore] in
      running.flatMap { task in
        containers.deletedOpenBytes(of: task.status.containerID, rootDevice: root).compactMap {
          device, bytes -> DiskItem? in
          guard let disk = disks[device], bytes > 0 else { return nil }
          var item = DiskItem(.container, name: "\(task.displayName) (deleted, but open)", id: task.id.rawValue)
          item.disk = disk
          item.bytes = bytes
          return item
        }
      }
    }
    return found ?? []
  }

  /// The directory trees to measure in the node's data directory.
  private var ownTrees: [TreeSizes.Tree] {
    let logs = tasks.map {
      TreeSizes.Tree(DiskItem(.log, name: $0.displayName, id: $0.id.rawValue), at: runtime.logDirectory($0.id))
    }
    let cache = "\(runtime.configuration.dataDirectory)/backup-cache"
    let data = volumes.trees.map { tree in
      var tree = tree
      let id = tree.item.id
      tree.item.isUnused = tree.item.kind == .volume && !tasks.contains { $0.uses(data: id) }
      return tree
    }
    return logs + data + [TreeSizes.Tree(DiskItem(.copy, name: "the backup repositories' index"), at: cache)]
  }

  /// The host paths that are on the disk. Omits a path that is inside another one, to avoid double counting.
  private func outermost(of paths: [TreeSizes.Tree], on disk: WatchedDisk) -> [TreeSizes.Tree] {
    let devices = Dictionary(disk.places.map { ($0.path, $0.device) }) { first, _ in first }
    return paths.compactMap { tree in
      guard let device = devices[tree.path],
        !paths.contains(where: { $0.path != tree.path && tree.path.isWithin($0.path) && devices[$0.path] == device })
      else { return nil }
      var tree = tree
      tree.item.disk = disk.directory
      return tree
    }
  }

  /// The disk's used space that `items` do not account for; nil if an item was only partly measured.
  private func rest(of disk: WatchedDisk, beside items: [DiskItem]) -> DiskItem? {
    let known = items.filter { $0.disk == disk.directory }
    guard !known.contains(where: \.isPartial) else { return nil }
    let space = disk.space
    var rest = DiskItem(.other, name: "the rest of the disk")
    rest.disk = disk.directory
    rest.bytes = max(Int64(clamping: space.usedBytes) - known.map(\.bytes).reduce(0, +), 0)
    rest.files = max(
      Int64(clamping: space.totalInodes) - Int64(clamping: space.freeInodes) - known.map(\.files).reduce(0, +), 0)
    return rest
  }
}

extension NodeDisk {
  fileprivate init(_ disk: WatchedDisk) {
    let space = disk.space
    self.init(directory: disk.directory)
    services = disk.isOwn ? [] : disk.services
    totalBytes = Int64(clamping: space.totalBytes)
    freeBytes = Int64(clamping: space.freeBytes)
    totalInodes = Int64(clamping: space.totalInodes)
    freeInodes = Int64(clamping: space.freeInodes)
  }
}
