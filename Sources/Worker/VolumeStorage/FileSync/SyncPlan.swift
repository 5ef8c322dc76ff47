import ClusterModel

/// Plans a sync by a three-way comparison of the last-sent files (the base), the client's files and the volume's files.
struct SyncPlan {
  /// A set of paths that is synced all or nothing. It is a single file, all files of a database, or a subtree whose
  /// root is a directory on one side and a file on the other.
  private struct Unit {
    var base: FileTree = [:]
    var local: FileTree = [:]
    var cluster: FileTree = [:]
    var isDatabase = false

    var isPlainDirectory: Bool {
      !isDatabase && [local, cluster].allSatisfy { $0.values.allSatisfy { $0.kind == .directory } }
    }

    /// Whether the client has deleted these paths. A database also counts as deleted if the client has only its empty
    /// directories, as in a fresh checkout.
    var isRemoved: Bool {
      local.isEmpty || isDatabase && !base.isEmpty && local.values.allSatisfy { $0.kind == .directory }
    }

    var changesExecutable: Bool {
      local.contains { path, file in
        file.kind == .file && base[path].map { $0.kind == .file && ($0.mode ^ file.mode) & 0o100 != 0 } == true
      }
    }

    /// The cluster's paths that must be removed before the client's version can be written.
    var obstacles: [String] {
      cluster.filter { path, file in local[path].map { ($0.kind == .directory) != (file.kind == .directory) } ?? true }
        .map(\.key)
    }
  }

  private(set) var report = FileSyncReport()
  /// The new last-sent tree (the base), to be stored once the plan has been carried out.
  private(set) var base: FileTree
  /// The paths to remove, children before their directory.
  private(set) var removals: [String] = []
  /// The paths whose current version in the volume must be saved before the sync. Directories precede their children.
  private(set) var saved: [String] = []

  /// - Parameter base: the tree that was last sent; nil if it is unknown.
  init(_ sync: FileSync, base known: FileTree?, cluster: FileTree) {
    base = known ?? [:]
    let trees = [base, sync.files, cluster].map { $0.filter { sync.rule(for: $0.key) != .skip } }
    let units = Self.units(base: trees[0], local: trees[1], cluster: trees[2])
    for (name, var unit) in units.sorted(on: \.key) {
      if known == nil, !unit.isPlainDirectory {
        unit.base = unit.local.mapValues { _ in SyncedFile(.other) }
        base.merge(unit.base) { $1 }
      }
      decide(name, unit, overwrites: sync.rule(for: name) == .overwrite)
    }
    // If the record of sent files grows too large, forget the files that the client has deleted. If the volume still
    // has such a file, later syncs treat it as a file that was created in the cluster.
    if base.count > 2 * FileSync.mostFiles || base.nameBytes > FileSync.mostNameBytes {
      base = base.filter { sync.files[$0.key] != nil }
    }
    report.written.sort { $0.utf8.lexicographicallyPrecedes($1.utf8) }
    saved.sort { $0.utf8.lexicographicallyPrecedes($1.utf8) }
    removals.sort { $1.utf8.lexicographicallyPrecedes($0.utf8) }
    report.changesAnything = base != known || !report.written.isEmpty || !removals.isEmpty
  }

  private static func units(base: FileTree, local: FileTree, cluster: FileTree) -> [String: Unit] {
    let databases = DatabaseFiles.directories(in: local).union(DatabaseFiles.directories(in: base))
    let clashes = local.filter { path, file in
      cluster[path].map { ($0.kind == .directory) != (file.kind == .directory) } ?? false
    }
    let roots = databases.union(clashes.keys)
    var units: [String: Unit] = [:]
    for path in Set(base.keys).union(local.keys).union(cluster.keys) {
      let root = path.treePaths.first(where: roots.contains)
      let isFile = { (path: String) in [base, local, cluster].contains { $0[path]?.kind == .file } }
      let owner = DatabaseFiles.owner(ofJournal: path).flatMap { isFile($0) && isFile(path) ? $0 : nil }
      let name = root ?? owner ?? path
      units[name, default: Unit()].base[path] = base[path]
      units[name]?.local[path] = local[path]
      units[name]?.cluster[path] = cluster[path]
      if databases.contains(name) || owner != nil || DatabaseFiles.isDatabaseName(path) && isFile(path) {
        units[name]?.isDatabase = true
      }
    }
    return units
  }

  private mutating func decide(_ name: String, _ unit: Unit, overwrites: Bool) {
    let name = name.isEmpty ? "." : name
    if unit.local.hasContents(of: unit.cluster) {
      return unit.changesExecutable && !unit.isDatabase ? write(unit) : settle(unit)
    }
    let isClusterChanged = !unit.cluster.hasContents(of: unit.base)
    if unit.isRemoved, unit.cluster.isEmpty || unit.base.values.allSatisfy({ $0.kind == .other }) {
      // These paths were deleted on both sides, or were never sent.
      for path in unit.base.keys { base[path] = nil }
    } else if overwrites {
      if isClusterChanged, !unit.isPlainDirectory, !unit.cluster.isEmpty {
        saved += unit.cluster.keys
        report.displaced.append(name)
      }
      if unit.isRemoved, !unit.isPlainDirectory { report.removed.append(name) }
      removals += unit.obstacles
      write(unit)
    } else if unit.local.hasContents(of: unit.base) {
      if !unit.isPlainDirectory { report.changedInCluster.append(name) }
    } else if unit.isRemoved {
      if !unit.isPlainDirectory { report.kept.append(name) }
    } else if unit.isPlainDirectory || !isClusterChanged && (unit.obstacles.isEmpty || !unit.isDatabase) {
      // Remove any path that the client has changed from a file to a directory, or the reverse.
      removals += unit.obstacles
      write(unit)
    } else {
      report.conflicts.append(name)
    }
  }

  /// Plans to write all of the unit's files, even unchanged ones. The old versions are saved as hard links, so a file
  /// that was not replaced would share its later writes with the saved version.
  private mutating func write(_ unit: Unit) {
    report.written += unit.local.keys
    if unit.isDatabase, !unit.cluster.isEmpty { report.replacesDatabase = true }
    settle(unit)
  }

  private mutating func settle(_ unit: Unit) {
    for path in unit.base.keys { base[path] = nil }
    base.merge(unit.local) { $1 }
  }
}

extension FileSync {
  /// The nearest rule that covers a path. If a path has the rule `skip` but is in the client's file list, it is a mount
  /// point, and gets the rule of its parent directory.
  func rule(for path: String) -> Rule {
    let isMountPoint = rules[path] == .skip && files[path] != nil
    return path.treePaths.dropLast(isMountPoint ? 1 : 0).reversed().lazy.compactMap { rules[$0] }.first ?? .skip
  }
}

extension FileTree {
  fileprivate func hasContents(of other: FileTree) -> Bool {
    count == other.count && allSatisfy { path, file in other[path].map(file.hasContent) ?? false }
  }
}
