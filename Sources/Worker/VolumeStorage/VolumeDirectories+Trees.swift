import ClusterModel
import Glibc

extension VolumeDirectories {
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

  /// The host paths that tasks have mounted.
  /// - Parameter excluded: paths that overlap these directories are omitted.
  package func pathTrees(excluding excluded: [String]) -> [TreeSizes.Tree] {
    let noted = PathNotes(directories: self).all().compactMapValues(\.path)
    return noted.filter { !excluded.contains(where: $0.value.overlaps) }.sorted(on: \.key).distinct(by: \.value).map {
      TreeSizes.Tree(DiskItem(.path, name: $1, id: $0), at: $1)
    }
  }

  /// The number of the device that holds a path; nil if the path does not exist.
  package static func device(of path: String) -> UInt64? {
    var status = stat()
    return stat(path, &status) == 0 ? UInt64(status.st_dev) : nil
  }
}
