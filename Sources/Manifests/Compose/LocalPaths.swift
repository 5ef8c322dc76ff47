package import ClusterModel

/// Decides what becomes of the bind mounts whose source is a path on this machine: docs/guides/compose.md has the rules.
package struct LocalPaths {
  /// What a new volume starts with.
  package struct Seed {
    package let volume: String
    package let directory: String
    /// `.`, or the name of one file.
    package let member: String
  }

  private struct Use {
    let service: Int
    let mount: Mount
  }

  /// Of all secrets and configs of a deploy, which is one transaction.
  private static let mostConfigBytes = 1 << 20
  private static let mostConfigsOfService = 100
  private static let pin = "node.id=="

  package private(set) var set: DocumentSet
  package private(set) var seeds: [Seed] = []
  private let localNode: String?
  private let deployed: [String: ServiceSpec]
  private let filledVolumes: Set<String>

  /// - Parameters:
  ///   - localNode: the node on this machine, if it runs tasks.
  ///   - deployed: the services as they are now, by their declared names.
  ///   - filledVolumes: the names of the volumes that have data.
  package init(_ set: DocumentSet, localNode: String?, deployed: [String: ServiceSpec], filledVolumes: Set<String>) throws {
    (self.set, self.localNode, self.deployed, self.filledVolumes) = (set, localNode, deployed, filledVolumes)
    let uses = set.services.enumerated().flatMap { index, service in
      service.spec.task.container.mounts.filter { service.localTargets.contains($0.target) }.map { Use(service: index, mount: $0) }
    }
    // What one service writes, another must see.
    let written = uses.filter { !$0.mount.readOnly }.map(\.mount.source)
    var staying: [Use] = []
    for use in uses {
      let isWritten = written.contains { $0.isWithin(use.mount.source) || use.mount.source.isWithin($0) }
      if try isWritten || !sendAsConfigs(use) { staying.append(use) }
    }
    let sources = staying.map(\.mount.source).sorted()
    let trees = Dictionary(grouping: staying) { use in sources.first { use.mount.source.isWithin($0) } ?? use.mount.source }
    for (root, uses) in trees.sorted(by: { $0.key < $1.key }) { try place(root, uses) }
  }

  /// - Returns: false when it is too large, or is more than files and directories.
  private mutating func sendAsConfigs(_ use: Use) throws -> Bool {
    let (tree, container) = (LocalTree(use.mount.source), set.services[use.service].spec.task.container)
    let files = tree.items.filter(\.isFile)
    let new = files.filter { file in !set.secrets.contains { $0.name == name(of: use.mount.source + file.path, use) } }
    let bytes = new.reduce(0) { $0 + Int($1.status.st_size) } + set.secrets.reduce(0) { $0 + $1.data.count }
    guard !tree.isPartial, tree.items.allSatisfy({ $0.isFile || $0.isDirectory }), bytes <= Self.mostConfigBytes,
      container.configs.count + tree.items.count <= Self.mostConfigsOfService,
      let contents = try? new.map({ try ApplyFiles.bytes(of: use.mount.source + $0.path) ?? [] })
    else { return false }
    for (file, data) in zip(new, contents) {
      set.secrets.append(DeclaredSecret(kind: .config, name: name(of: use.mount.source + file.path, use), labels: set.labels, data: data))
    }
    if tree.items.isEmpty { set.warnings.append(remark(use, "does not exist; an empty directory is mounted")) }
    // The file systems in memory hide what the image has there, as the bind mount would.
    let leaves = tree.items.filter { item in item.isDirectory && !tree.items.contains { $0.path.hasPrefix(item.path + "/") } }.map(\.path)
    let directories = tree.items.first?.isFile == true ? [] : ([""] + leaves).keepingLast { $0 }
    let covering = (container.mounts.map(\.target) + container.secretReferences.map(\.reference.target)).filter {
      $0.hasPrefix(use.mount.target + "/")
    }
    let isVisible = { (path: String) in !covering.contains { (use.mount.target + path).isWithin($0) } }
    replace(use, with: directories.filter(isVisible).map { Mount(kind: .tmpfs, target: use.mount.target + $0, readOnly: true) })
    for file in files where isVisible(file.path) {
      let mode = file.status.st_mode
      var reference = SecretReference(
        name: name(of: use.mount.source + file.path, use), target: use.mount.target + file.path, mode: mode & 0o100 == 0 ? 0o444 : 0o555)
      // The owner and the umask of a checkout mean nothing, unless they keep a file private.
      if mode & 0o004 == 0 { (reference.uid, reference.gid, reference.mode) = (file.status.st_uid, file.status.st_gid, mode & 0o550) }
      set.services[use.service].spec.task.container.configs.append(reference)
    }
    return true
  }

  /// Data stays where an earlier deploy has put it, from whichever machine this one is made.
  private mutating func place(_ root: String, _ uses: [Use]) throws {
    var volume = name(of: root, uses[0])
    for use in uses {
      guard let (old, node) = deployedForm(of: use) else { continue }
      if old.kind == .volume, old.source.dropLast(8) == volume.dropLast(8) { volume = old.source }
      let below = use.mount.source.dropFirst(root.count)
      if old.kind == .bind, let node, node != localNode, old.source.hasSuffix("/\(root.lastComponent)\(below)") {
        return bind(root, uses, to: String(old.source.dropLast(below.count)), on: node)
      }
    }
    let wasBound = uses.contains { deployedForm(of: $0)?.mount.kind == .bind }
    if let localNode, wasBound || !filledVolumes.contains(volume) { return bind(root, uses, to: root, on: localNode) }
    try mount(volume, for: root, uses)
  }

  private mutating func bind(_ root: String, _ uses: [Use], to path: String, on node: String) {
    for use in uses {
      var mount = use.mount
      mount.source = path + mount.source.dropFirst(root.count)
      replace(use, with: [mount])
      let constraints = set.services[use.service].spec.task.placement.constraints
      set.services[use.service].spec.task.placement.constraints = (constraints + [Self.pin + node]).keepingLast { $0 }
      set.notes.append(remark(use, "is \(mount.source) on node \(node), so the service runs there"))
    }
  }

  private mutating func mount(_ name: String, for root: String, _ uses: [Use]) throws {
    let tree = LocalTree(root)
    let isFile = tree.items.first?.isDirectory == false
    let (directory, member) = isFile ? (ApplyFiles.directory(of: root), root.lastComponent) : (root, ".")
    var text = "is the volume \(name)"
    if !tree.isEmpty, filledVolumes.contains(name) {
      text += "; what is on this machine is not sent again; to send it with each deploy, mount it :ro"
    } else if tree.isPartial {
      throw remark(
        uses[0],
        "is too large to send (over \(ByteCount.text(Int64(LocalTree.mostBytes))) or \(LocalTree.mostItems) files), or cannot be read; "
          + "run: tar -C '\(directory)' -c '\(member)' | warren volume import \(name) -")
    } else if !tree.isEmpty {
      text += ", which starts with a copy of it; later changes on this machine are not sent"
      seeds.append(Seed(volume: name, directory: directory, member: member))
    }
    set.notes.append(remark(uses[0], text))
    var volume = ClusterVolume(id: "", name: name)
    volume.labels = set.labels
    set.volumes.append(volume)
    for use in uses {
      var mount = Mount(kind: .volume, source: name, target: use.mount.target, readOnly: use.mount.readOnly)
      (mount.noCopy, mount.subpath) = (true, isFile ? member : String(use.mount.source.dropFirst(root.count + 1)))
      // This machine may lack the file that the volume was made from.
      if tree.items.isEmpty, let old = deployedForm(of: use)?.mount, old.source == name { mount.subpath = old.subpath }
      replace(use, with: [mount])
    }
  }

  private func deployedForm(of use: Use) -> (mount: Mount, node: String?)? {
    guard let task = deployed[set.services[use.service].spec.name]?.task,
      let mount = task.container.mounts.first(where: { $0.target == use.mount.target })
    else { return nil }
    return (mount, task.placement.constraints.last { $0.hasPrefix(Self.pin) }.map { String($0.dropFirst(Self.pin.count)) })
  }

  private mutating func replace(_ use: Use, with mounts: [Mount]) {
    let old = set.services[use.service].spec.task.container.mounts
    set.services[use.service].spec.task.container.mounts = old.flatMap { $0 == use.mount ? mounts : [$0] }
  }

  private func remark(_ use: Use, _ text: String) -> DocumentError {
    DocumentError(set.services[use.service].place, "\(relative(use.mount.source, use)) of \(set.services[use.service].spec.name) \(text)")
  }

  private func relative(_ path: String, _ use: Use) -> String {
    let (own, base) = (path.split(separator: "/"), (set.services[use.service].project?.directory ?? "").split(separator: "/"))
    let shared = zip(own, base).prefix { $0 == $1 }.count
    return ((shared == base.count ? ["."] : base.dropFirst(shared).map { _ in ".." }) + own.dropFirst(shared)).joined(separator: "/")
  }

  private func name(of path: String, _ use: Use) -> String {
    ClusterVolume.Origin(project: set.services[use.service].project?.name ?? "", path: relative(path, use)).name
  }
}

extension String {
  fileprivate var lastComponent: String { split(separator: "/").last.map(String.init) ?? "" }
}
