package import ClusterModel
import Foundation

/// Converts small read-only bind mounts of relative paths into configs. See docs/reference/data.md for the rules.
package struct LocalPaths {
  /// The size limit for all secrets and configs of a deploy together, since a deploy is one transaction.
  private static let mostConfigBytes = 1 << 20
  private static let mostConfigsOfService = 100

  package private(set) var set: DocumentSet
  /// The relative paths that were not turned into configs, and remain bind mounts of this machine's paths.
  package private(set) var mounted: [RelativePath] = []
  /// Whether the leader is likely to mount directories of this machine, so that no files have to be sent.
  package let mayAllBeDirectories: Bool
  private var secretNames: Set<String>
  private var secretBytes: Int
  private let home: Home?

  /// The node on this machine. Its tasks mount the original paths, while tasks on other nodes get copies.
  package struct Home {
    let node: NodeID
    let isOnlyWorker: Bool

    package init(node: NodeID, isOnlyWorker: Bool) {
      self.node = node
      self.isOnlyWorker = isOnlyWorker
    }
  }

  /// The cluster's existing volumes and configs, which determine whether a relative path may become configs.
  package struct Records {
    /// The names of the cluster's volumes and recorded paths, plus the `name` of each item of `origins`.
    package var names: Set<String> = []
    package var origins: [ClusterVolume.Origin] = []
    /// The cluster's records of relative paths, from every project.
    package var relative: [ClusterVolume] = []
    /// The targets of each deployed service's configs, by the service's name in lower case.
    package var configTargets: [String: [String]] = [:]

    package init() {}
  }

  package init(_ set: DocumentSet, records: Records = Records(), home: Home? = nil) {
    self.home = home
    self.set = set
    secretNames = Set(set.secrets.map(\.name))
    secretBytes = set.secrets.reduce(0) { $0 + $1.data.count }
    let paths = set.relativePaths
    let projects = Set(paths.map(\.origin.project))
    let hasCopies = records.relative.contains { !$0.isPath && projects.contains($0.origin?.project ?? "") }
    mayAllBeDirectories = home != nil && !hasCopies
    let written = Set(paths.filter { !$0.mount.readOnly }.map(\.mount.source))
    let aboveWritten = Set(written.flatMap(\.enclosingPaths))
    for var path in paths {
      path.homePath = Self.homePath(of: path, in: set, records)
      path.isOnOtherNode = records.relative.contains { [origin = path.origin] in
        $0.isPath && $0.origin == origin && $0.nodeID != home?.node
      }
      let enclosing = path.mount.source.enclosingPaths
      // Do not copy a path into configs if it overlaps a writable mount: a copy would not show later writes.
      let isWritten = aboveWritten.contains(path.mount.source) || enclosing.contains(where: written.contains)
      let isForeign = records.relative.contains {
        $0.overlap(with: path.origin, source: path.mount.source, on: home?.node) != nil
      }
      if isWritten || isForeign || Self.isRecorded(path, records) || !sendAsConfigs(path) { mounted.append(path) }
    }
  }

  /// Returns the path as `~/x`, which does not depend on where the project is checked out. Returns nil if the cluster
  /// already knows the path by its 0.2.0 name, which is relative to the project's directory.
  private static func homePath(of path: RelativePath, in set: DocumentSet, _ records: Records) -> String? {
    var named = path
    named.homePath = set.services[path.service].homePaths[path.mount.target]
    let isNew = path.origin.path.hasPrefix("..") && !records.names.contains(path.origin.name)
    return isNew || records.origins.contains(named.origin) ? named.homePath : nil
  }

  /// Whether the cluster has data at this path, or in a parent or child of it. Local files must not hide that data,
  /// even if the service that wrote it is disabled or deleted. False if the path is already deployed as configs.
  private static func isRecorded(_ path: RelativePath, _ records: Records) -> Bool {
    let targets = records.configTargets[path.serviceName.lowercased()] ?? []
    if targets.contains(where: { $0.isWithin(path.mount.target) }), path.hasContent { return false }
    let own = path.origin
    return path.mount.source.enclosingPaths.contains { records.names.contains(path.origin(of: $0).name) }
      || records.origins.contains { $0.project == own.project && !$0.path.isEmpty && $0.path.overlaps(path: own.path) }
  }

  /// Replaces the mount with configs. Returns false if the path is too large, or contains anything other than regular
  /// files and directories.
  private mutating func sendAsConfigs(_ use: RelativePath) -> Bool {
    let tree = LocalTree(use.mount.source, in: use.overlay)
    let container = set.services[use.service].spec.task.container
    let name = { (file: LocalTree.Item) in use.origin(of: use.mount.source + file.path).name }
    guard !tree.isPartial, tree.items.allSatisfy({ $0.isFile || $0.isDirectory }),
      container.configs.count + tree.items.count <= Self.mostConfigsOfService
    else { return false }
    let files = tree.items.filter(\.isFile)
    let new = files.filter { !secretNames.contains(name($0)) }
    guard new.reduce(secretBytes, { $0 + Int($1.status.st_size) }) <= Self.mostConfigBytes,
      let contents = try? new.map({ try ApplyFiles.bytes(of: $0.location) ?? [] })
    else { return false }
    for (file, data) in zip(new, contents) {
      set.secrets.append(DeclaredSecret(kind: .config, name: name(file), labels: set.labels, data: data))
      secretNames.insert(name(file))
      set.sourceFiles.add(data, at: use.mount.source + file.path)
      secretBytes += data.count
    }
    if tree.items.isEmpty { set.warnings.append(use.remark("does not exist; an empty directory is mounted")) }
    // Cover the target with read-only tmpfs mounts to hide the image's files there, as the bind mount would have.
    let parents = Set(tree.items.dropFirst().map { $0.path[..<($0.path.lastIndex(of: "/") ?? $0.path.startIndex)] })
    let leaves = tree.items.filter { $0.isDirectory && !parents.contains($0.path[...]) }.map(\.path)
    let directories = tree.items.first?.isFile == true ? [] : ([""] + leaves).keepingLast { $0 }
    let covering = (container.mounts.map(\.target) + container.secretReferences.map(\.reference.target)).filter {
      $0.hasPrefix(use.mount.target + "/")
    }
    let isVisible = { (path: String) in !covering.contains { (use.mount.target + path).isWithin($0) } }
    let targets = directories.filter(isVisible).map { use.mount.target + $0 }
    set.replace(use, with: targets.map { Mount(kind: .tmpfs, target: $0, readOnly: true) })
    for file in files where isVisible(file.path) {
      let mode = file.status.st_mode
      var reference = SecretReference(
        name: name(file), target: use.mount.target + file.path, mode: mode & 0o100 == 0 ? 0o444 : 0o555)
      // Keep the owner and mode only for a file that is not world-readable. Otherwise they are merely a side effect of
      // the checkout.
      if mode & 0o004 == 0 {
        (reference.uid, reference.gid, reference.mode) = (file.status.st_uid, file.status.st_gid, mode & 0o550)
      }
      set.services[use.service].spec.task.container.configs.append(reference)
    }
    if set.stack != nil, let top = tree.items.first {
      let copies = targets + files.map(\.path).filter(isVisible).map { use.mount.target + $0 }
      addOriginal(of: use, top: top, copies: copies, covering: covering)
    }
    return true
  }

  /// Makes tasks on this machine's node mount the original path instead of the copy. If any task may still get the
  /// copy, tells the user that later edits need another deploy.
  /// - Parameter covering: the targets of the other mounts inside the path.
  private mutating func addOriginal(of use: RelativePath, top: LocalTree.Item, copies: [String], covering: [String]) {
    let asCopy = "is sent as a copy, so later edits need another deploy"
    if home == nil, top.isDirectory, use.origin.path.hasPrefix("..") {
      return set.warnings.append(use.remark("\(asCopy); it does not show what another stack writes there"))
    }
    guard let home else { return set.notes.append(use.remark(asCopy)) }
    var path = LivePath(nodeID: home.node, source: use.mount.source, target: use.mount.target, copyTargets: copies)
    if top.isDirectory { path.inode = UInt64(top.status.st_ino) }
    if let missing = path.requiredPaths(among: covering).first(where: {
      access(use.overlay.location(of: $0), F_OK) != 0
    }) {
      return set.notes.append(use.remark("\(asCopy); to mount the original, create the mount point \(missing)"))
    }
    set.services[use.service].spec.task.container.options.livePaths.append(path)
    if !home.isOnlyWorker { set.notes.append(use.remark("is mounted on node \(home.node); to others it \(asCopy)")) }
  }
}
