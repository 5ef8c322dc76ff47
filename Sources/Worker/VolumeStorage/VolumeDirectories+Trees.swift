import ClusterModel
import Glibc

extension VolumeDirectories {
  /// Time-limited lookups, because a path may be on a network file system whose server is gone.
  private static let pathLookups = TimedCalls(timeout: .seconds(1))

  /// The directories whose disk usage is measured: the volumes, their copies and the trash.
  package var trees: [TreeSizes.Tree] {
    Self.names(in: root).sorted().map { entry in
      let id = String(entry.prefix { $0 != "." })
      let suffix = entry.dropFirst(id.count)
      let kind: DiskItem.Kind = suffix.isEmpty ? .volume : [".trash", ".deleted"].contains(suffix) ? .trash : .copy
      let name =
        PathNotes(directories: self).read(id)?.path
        ?? Self.describe(id, at: "\(root)/\(kind == .trash ? entry : id)").name
      return TreeSizes.Tree(DiskItem(kind, name: name, id: id), at: "\(root)/\(entry)")
    }
  }

  /// The host paths that tasks have mounted, with their device numbers. Omits a path that is inside another such path.
  /// - Parameter excluded: paths that overlap these directories are omitted too.
  package func pathTrees(excluding excluded: [String]) async -> [(tree: TreeSizes.Tree, device: UInt64)] {
    let noted = PathNotes(directories: self).all().compactMapValues(\.path)
    let paths = noted.filter { !excluded.contains(where: $0.value.overlaps) }
    let outermost = paths.filter { _, path in !paths.values.contains { $0 != path && path.isWithin($0) } }
    return await withTaskGroup(of: (tree: TreeSizes.Tree, device: UInt64)?.self) { group in
      for (id, path) in outermost.sorted(on: \.key).distinct(by: \.value) {
        group.addTask {
          let device = try? await Self.pathLookups.run(path, path) { Self.device(of: path) }
          return device.map { (TreeSizes.Tree(DiskItem(.path, name: path, id: id), at: path), $0) }
        }
      }
      return await group.reduce(into: []) { if let found = $1 { $0.append(found) } }
    }
  }

  /// The number of the device that holds a path; nil if the path does not exist.
  package static func device(of path: String) -> UInt64? {
    var status = stat()
    return stat(path, &status) == 0 ? UInt64(status.st_dev) : nil
  }
}
