/// The files of one mount that a deploy changes only after its rehearsal. The rehearsal's candidate gets them on top of
/// its copy of the data, and its control does not.
package struct MountChange: Hashable, Sendable {
  /// The size limit of all changes of a rehearsal, which share one message with the deploy.
  package static let mostBytes = 2 << 20

  package var service: String
  package var target: String
  /// The node on the client's machine. A path on any other node keeps its files.
  package var node: NodeID
  /// Overwrites exactly the changed paths, which are relative to the mount. The empty path is the mounted file itself.
  package var sync = FileSync()
  /// The bytes of the files that `sync.contents` names.
  package var contents: [UInt8] = []
  /// Whether the mount's source does not exist yet.
  package var isNew = false

  package init(service: String, target: String, node: NodeID) {
    self.service = service
    self.target = target
    self.node = node
  }

  /// The sync for a volume that has the mount's files at `subpath`.
  package func sync(at subpath: String) -> FileSync {
    let moved = { (path: String) in [subpath, path].filter { !$0.isEmpty }.joined(separator: "/") }
    var result = FileSync()
    result.files = Dictionary(sync.files.map { (moved($0.key), $0.value) }) { $1 }
    result.rules = Dictionary(sync.rules.map { (moved($0.key), $0.value) }) { $1 }
    result.contents = sync.contents.map(moved)
    return result
  }
}
