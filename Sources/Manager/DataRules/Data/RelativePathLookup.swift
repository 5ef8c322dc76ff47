import ClusterModel
import ClusterStore
import Orchestration

/// Finds the records of a relative path, and of the paths above and below it. Pure.
struct RelativePathLookup {
  /// One mount of a relative path.
  struct Use {
    let service: Int
    let spec: ServiceSpec
    let mount: RelativeMount
    /// The absolute path on the client's machine.
    let source: String

    var origin: ClusterVolume.Origin { mount.origin }
    var fileName: String { source.split(separator: "/").last.map(String.init) ?? "" }
    var text: String { "\(origin.path) of \(spec.name)" }
  }

  /// All relative mounts of the deploy.
  let uses: [Use]
  /// The node that runs on the client's machine, if any.
  let localNode: NodeID?

  /// The record of the path itself, or else of its nearest parent.
  func find(for use: Use, in view: StoreView) -> (record: ClusterVolume, subpath: String)? {
    let records = view.volumes.filter { $0.origin?.project == use.origin.project }.sorted {
      ($0.isPath ? 0 : 1, $0.name, $0.nodeID ?? "") < ($1.isPath ? 0 : 1, $1.name, $1.nodeID ?? "")
    }
    if let exact = records.first(where: { $0.origin == use.origin }) { return (exact, "") }
    let above = records.compactMap { record in
      record.origin?.path.subpath(to: use.origin.path).map { (record: record, subpath: $0) }
    }
    let nearest = above.min { $0.subpath.count < $1.subpath.count }
    let named = view.volume(named: use.origin.name)
    guard let nearest, nearest.record.isPath else {
      return (lookalike(of: use, in: view) ?? named).map { ($0, "") } ?? nearest
    }
    // Release 0.2.0 identified a copied path only by volume name. Use that volume until the parent has data there.
    let inner = view.pathRecord("\(nearest.record.path)/\(nearest.subpath)", on: nearest.record.nodeID ?? "")
    if let named, !named.isPath, named.hasData, !inner.hasData { return (named, "") }
    // Use the parent's record, which covers everything inside it. Ignore the per-directory records of 0.2.0.
    return nearest
  }

  /// Guesses the path's record. 0.2.0 stored no relative paths, and a path outside the project differs by checkout.
  private func lookalike(of use: Use, in view: StoreView) -> ClusterVolume? {
    let deployed = view.service(named: use.spec.name)?.spec
    let mounted = deployed?.task.container.mount(at: use.mount.target)?.source
    let isHeld = deployed?.task.placement.constraints.contains { $0.hasPrefix(RelativePaths.constraint) } == true
    let tail = use.origin.path.split(separator: "/").filter { ![".", "..", "~"].contains($0) }
    let candidates = view.volumes.filter { record in
      let isMounted = mounted == (record.isPath ? record.path : record.name) && record.hasUser(use.spec.name)
      guard let origin = record.origin, origin.project == use.origin.project else {
        // A service from 0.2.0's `apply` has no project. Only such a service can have a relative path with no `origin`.
        let mayBeRelative = deployed?.project == nil && isHeld
        return isMounted && record.kind == .absolutePath && mayBeRelative && record.path.ends(with: tail)
      }
      let isOutside = [origin.path, use.origin.path].contains { $0.hasPrefix("..") || $0.hasPrefix("~") }
      let isSameDirectory = record.path == use.source && record.nodeID == localNode
      let mayBeThisPath = origin.path.isEmpty || isOutside && isMounted || isSameDirectory
      guard mayBeThisPath, !record.name.contains("@") else { return false }
      let isOriginInUse = uses.contains { $0.origin == origin }
      let isSourceOfOtherPath = uses.contains { $0.source == record.path && $0.origin != use.origin }
      if isOriginInUse || isSourceOfOtherPath { return false }
      guard record.isPath else { return isMounted && record.name.dropLast(8) == use.origin.name.dropLast(8) }
      if record.path == use.source { return true }
      if tail.isEmpty { return isMounted }
      return record.path.ends(with: origin.path.isEmpty ? tail : tail.suffix(1))
    }
    let rank = { (record: ClusterVolume) in (record.path == mounted ? 0 : 1, record.path.count, record.placeText) }
    return candidates.min { rank($0) < rank($1) }
  }

  /// Returns a new record for a directory that the deployed template mounts but that has no record. Release 0.2.0 made
  /// no records for read-only paths.
  func unrecordedSource(of use: Use, in view: StoreView) -> ClusterVolume? {
    guard use.origin.path.hasPrefix("./"), let deployed = view.service(named: use.spec.name)?.spec.task,
      let mount = deployed.container.mount(at: use.mount.target), mount.readOnly, let path = mount.dataPath,
      path.hasSuffix(use.origin.path.dropFirst()), PathRecords(view.volumes).overlapping(path).isEmpty,
      let node = view.nodes.first(where: { deployed.placement.names($0.id) })
    else { return nil }
    var record = ClusterVolume(id: "", path: path, on: node.id)
    record.origin = use.origin
    return record
  }

  /// Other projects' records that overlap the path. `subpath` is nil for a record below the path.
  func foreignRecords(of use: Use, in view: StoreView) -> [(record: ClusterVolume, subpath: String?)] {
    view.volumes.sorted(on: \.name).compactMap { record in
      guard let paths = record.overlap(with: use.origin, source: use.source, on: localNode) else { return nil }
      return (record, paths.record == paths.mount ? "" : paths.record.subpath(to: paths.mount))
    }
  }

  /// Returns another project's record for this path, if this project only reads the path and has no record of it.
  func borrowedRecord(for use: Use, in view: StoreView) -> (record: ClusterVolume, subpath: String)? {
    let isWritten = uses.contains { other in
      other.source.overlaps(path: use.source)
        && other.spec.task.container.mount(at: other.mount.target)?.readOnly == false
    }
    if isWritten || use.mount.usesLocal || find(for: use, in: view) != nil { return nil }
    let above = foreignRecords(of: use, in: view).compactMap { record, subpath in subpath.map { (record, $0) } }
    return above.min { $0.1.count < $1.1.count }
  }

  /// The volumes that hold copies of paths below `use`, outermost first.
  func copies(inside use: Use, in view: StoreView) -> [(record: ClusterVolume, below: String)] {
    let inner = view.volumes.compactMap { record -> (record: ClusterVolume, below: String)? in
      guard !record.isPath, !record.name.contains("@"), let origin = record.origin, origin.project == use.origin.project
      else { return nil }
      return use.origin.path.subpath(to: origin.path).map { (record, $0) }
    }
    return inner.sorted(on: \.below)
  }

  /// Warns of each path below `use` whose data is stored separately. The mount of `use` does not show that data.
  func separatePaths(inside use: Use, in view: StoreView) -> [Finding] {
    guard let outer = find(for: use, in: view)?.record, outer.isPath else { return [] }
    let separate = view.volumes.filter { $0.origin?.project == use.origin.project && !$0.isInside(outer) }
    return separate.sorted(on: \.name).compactMap { inner in
      guard let origin = inner.origin, use.origin.path.subpath(to: origin.path) != nil else { return nil }
      let isMounted = uses.contains { $0.service == use.service && $0.origin == origin }
      let text = "\(use.text) does not show the current \(origin.path), which is \(inner.placeText)"
      return isMounted ? nil : inner.finding(.dataLeftBehind, "\(text); to use that, mount \(origin.path) itself")
    }
  }

  /// Infers the directory of a path like `./data` from the record of a path inside it, like `./data/db`.
  func parentOfRecord(_ use: Use, in view: StoreView) -> (path: String, node: NodeID)? {
    for record in view.volumes.sorted(on: \.name) where record.isPath {
      guard let origin = record.origin, origin.project == use.origin.project, let node = record.nodeID,
        let below = use.origin.path.subpath(to: origin.path), record.path.hasSuffix("/\(below)")
      else { continue }
      return (String(record.path.dropLast(below.count + 1)), node)
    }
    return nil
  }
}

extension String {
  fileprivate func ends(with components: [Substring]) -> Bool {
    split(separator: "/").suffix(components.count).elementsEqual(components)
  }

  /// The subpath from this relative path to one below it, such as `db` from `./data` to `./data/db`; otherwise nil.
  fileprivate func subpath(to other: String) -> String? {
    guard !isEmpty, other.hasPrefix(self + "/") else { return nil }
    let rest = other.dropFirst(count + 1)
    return rest.split(separator: "/").contains("..") ? nil : String(rest)
  }
}
