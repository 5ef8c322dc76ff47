import ClusterModel

/// Turns the small read-only relative paths of Compose files into configs: docs/guides/compose.md has the rules.
package struct LocalPaths {
  /// Of all secrets and configs of a deploy, which is one transaction.
  private static let mostConfigBytes = 1 << 20
  private static let mostConfigsOfService = 100

  package private(set) var set: DocumentSet
  /// The other relative paths. They are still bind mounts of this machine's paths.
  package private(set) var mounted: [RelativePath] = []
  private var secretNames: Set<String>
  private var secretBytes: Int

  /// - Parameter recorded: the names of the cluster's records of relative paths.
  package init(_ set: DocumentSet, recorded: Set<String> = []) {
    self.set = set
    secretNames = Set(set.secrets.map(\.name))
    secretBytes = set.secrets.reduce(0) { $0 + $1.data.count }
    let paths = set.relativePaths
    let written = Set(paths.filter { !$0.mount.readOnly }.map(\.mount.source))
    let aboveWritten = Set(written.flatMap(\.enclosingPaths))
    for path in paths {
      let enclosing = path.mount.source.enclosingPaths
      // What one service writes, another must see.
      let isWritten = aboveWritten.contains(path.mount.source) || enclosing.contains(where: written.contains)
      // A fresh checkout must not hide the cluster's data behind an empty directory.
      let isElsewhere = enclosing.contains { recorded.contains(path.origin(of: $0).name) } && !path.hasContent
      if isWritten || isElsewhere || !sendAsConfigs(path) { mounted.append(path) }
    }
  }

  /// - Returns: false when it is too large, or is more than files and directories.
  private mutating func sendAsConfigs(_ use: RelativePath) -> Bool {
    let tree = LocalTree(use.mount.source)
    let container = set.services[use.service].spec.task.container
    let name = { (file: LocalTree.Item) in use.origin(of: use.mount.source + file.path).name }
    guard !tree.isPartial, tree.items.allSatisfy({ $0.isFile || $0.isDirectory }),
      container.configs.count + tree.items.count <= Self.mostConfigsOfService
    else { return false }
    let files = tree.items.filter(\.isFile)
    let new = files.filter { !secretNames.contains(name($0)) }
    guard new.reduce(secretBytes, { $0 + Int($1.status.st_size) }) <= Self.mostConfigBytes,
      let contents = try? new.map({ try ApplyFiles.bytes(of: use.mount.source + $0.path) ?? [] })
    else { return false }
    for (file, data) in zip(new, contents) {
      set.secrets.append(DeclaredSecret(kind: .config, name: name(file), labels: set.labels, data: data))
      secretNames.insert(name(file))
      secretBytes += data.count
    }
    if tree.items.isEmpty { set.warnings.append(use.remark("does not exist; an empty directory is mounted")) }
    // The file systems in memory hide what the image has there, as the bind mount would.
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
      // The owner and the umask of a checkout mean nothing, unless they keep a file private.
      if mode & 0o004 == 0 { (reference.uid, reference.gid, reference.mode) = (file.status.st_uid, file.status.st_gid, mode & 0o550) }
      set.services[use.service].spec.task.container.configs.append(reference)
    }
    return true
  }
}
