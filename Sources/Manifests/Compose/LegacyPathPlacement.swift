package import ClusterModel

/// Decides whether a relative path is a bind mount or a volume, in a cluster with a manager that is too old to do so.
package struct LegacyPathPlacement {
  private static let pin = "node.id=="

  package private(set) var set: DocumentSet
  package private(set) var seeds: [FirstCopy] = []
  private let localNode: String?
  private let deployed: [String: ServiceSpec]
  private let filledVolumes: Set<String>

  /// - Parameters:
  ///   - localNode: the node on this machine, if it runs tasks.
  ///   - deployed: the services as they are now, by their declared names.
  ///   - filledVolumes: the names of the volumes that have data.
  package init(
    _ paths: LocalPaths, localNode: String?, deployed: [String: ServiceSpec], filledVolumes: Set<String>
  ) throws {
    set = paths.set
    self.localNode = localNode
    self.deployed = deployed
    self.filledVolumes = filledVolumes
    let sources = Set(paths.mounted.map(\.mount.source))
    let trees = Dictionary(grouping: paths.mounted) {
      $0.mount.source.enclosingPaths.first(where: sources.contains) ?? $0.mount.source
    }
    for (root, uses) in trees.sorted(by: { $0.key < $1.key }) { try place(root, uses) }
  }

  /// Data stays where an earlier deploy has put it, from whichever machine this one is made.
  private mutating func place(_ root: String, _ uses: [RelativePath]) throws {
    var volume = uses[0].origin(of: root).name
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

  private mutating func bind(_ root: String, _ uses: [RelativePath], to path: String, on node: String) {
    for use in uses {
      var mount = use.mount
      mount.source = path + mount.source.dropFirst(root.count)
      set.replace(use, with: [mount])
      let constraints = set.services[use.service].spec.task.placement.constraints
      set.services[use.service].spec.task.placement.constraints = (constraints + [Self.pin + node]).keepingLast { $0 }
      set.notes.append(use.remark("is \(mount.source) on node \(node), so the service runs there"))
    }
  }

  private mutating func mount(_ name: String, for root: String, _ uses: [RelativePath]) throws {
    let tree = LocalTree(root)
    let isFile = tree.items.first?.isDirectory == false
    let (directory, member) = isFile ? (ApplyFiles.directory(of: root), root.lastComponent) : (root, ".")
    var text = "is the volume \(name)"
    if !tree.isEmpty, filledVolumes.contains(name) {
      text += "; what is on this machine is not sent again; to send it with each deploy, mount it :ro"
    } else if tree.isPartial {
      throw uses[0].tooLarge(for: name, directory: directory, members: [member])
    } else if !tree.isEmpty {
      text += ", which starts with a copy of it; later changes on this machine are not sent"
      seeds.append(FirstCopy(volume: name, directory: directory, members: [member]))
    }
    set.notes.append(uses[0].remark(text))
    var volume = ClusterVolume(id: "", name: name)
    volume.labels = set.labels
    set.volumes.append(volume)
    for use in uses {
      var mount = Mount(kind: .volume, source: name, target: use.mount.target, readOnly: use.mount.readOnly)
      mount.noCopy = true
      mount.subpath = isFile ? member : String(use.mount.source.dropFirst(root.count + 1))
      // This machine may lack the file that the volume was made from.
      if tree.items.isEmpty, let old = deployedForm(of: use)?.mount, old.source == name { mount.subpath = old.subpath }
      set.replace(use, with: [mount])
    }
  }

  private func deployedForm(of use: RelativePath) -> (mount: Mount, node: String?)? {
    guard let task = deployed[set.services[use.service].spec.name]?.task,
      let mount = task.container.mounts.first(where: { $0.target == use.mount.target })
    else { return nil }
    let constraint = task.placement.constraints.last { $0.hasPrefix(Self.pin) }
    return (mount, constraint.map { String($0.dropFirst(Self.pin.count)) })
  }
}

extension String {
  fileprivate var lastComponent: String { split(separator: "/").last.map(String.init) ?? "" }
}
