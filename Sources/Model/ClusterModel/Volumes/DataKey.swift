/// The name by which a user refers to stored data: a volume name or a path, plus a scope (cluster, project, stack or
/// slot). Within its scope, a name refers to one directory. See docs/design/data.md.
package struct DataKey: Hashable, Sendable, Comparable {
  package enum Kind: UInt8, Sendable {
    case volume = 1
    case anonymous
    case relativePath
    /// An absolute path that the services of a stack share.
    case stackPath
    /// An absolute path of one slot. This key takes precedence over the stack's key for the same path.
    case slotPath
  }

  package let kind: Kind
  /// The name of the project, stack or service that the key is local to. Empty if the key is cluster-wide.
  package let scope: String
  package let slot: Int
  /// A volume's name, a path, or the target of an anonymous volume.
  package let name: String

  package init(_ kind: Kind, scope: String = "", slot: Int = 0, name: String) {
    self.kind = kind
    self.scope = scope
    self.slot = slot
    self.name = name
  }

  package static func volume(_ name: String) -> Self { Self(.volume, name: name.lowercased()) }

  /// - Parameter node: part of the key only for a global service, which has one volume on each node.
  package static func anonymous(_ owner: ClusterVolume.Owner, on node: NodeID?) -> Self {
    let service = owner.serviceName.lowercased()
    let scope = owner.slot > 0 ? service : "\(service)@\(node ?? "")"
    return Self(.anonymous, scope: scope, slot: owner.slot, name: owner.target)
  }

  package static func path(_ origin: ClusterVolume.Origin) -> Self {
    Self(.relativePath, scope: origin.project, name: origin.path)
  }

  package static func path(_ path: String, ofStack stack: String) -> Self {
    Self(.stackPath, scope: stack, name: path)
  }

  package static func path(_ path: String, ofService service: String, slot: Int) -> Self {
    Self(.slotPath, scope: service.lowercased(), slot: slot, name: path)
  }

  package var isAbsolutePath: Bool { kind == .stackPath || kind == .slotPath }

  package var origin: ClusterVolume.Origin? { kind == .relativePath ? .init(project: scope, path: name) : nil }

  package static func < (left: Self, right: Self) -> Bool {
    (left.kind.rawValue, left.scope, left.slot, left.name) < (right.kind.rawValue, right.scope, right.slot, right.name)
  }
}

/// A note, kept on a node's disk, that a replica has mounted a directory for the volume name or path in `key`.
package struct KeyNote: Hashable, Sendable {
  package var key: DataKey
  /// When the key was bound to this directory; the latest binding wins. The value is the leader's time, but never less
  /// than the key's previous counter, so that it does not repeat after a restore or after the clock is set back.
  package var counter: Timestamp
  /// The service and slot that mounted the directory. Slot 0 stands for a global service.
  package var user: ClusterVolume.User
  /// The mounted path, relative to the key's directory. Empty if that directory itself was mounted.
  package var subpath = ""

  package init(_ key: DataKey, counter: Timestamp, user: ClusterVolume.User) {
    self.key = key
    self.counter = counter
    self.user = user
  }
}

extension [KeyNote] {
  private static let limit = 128

  /// Adds a note, keeping only the highest counter for each key and user. Beyond `limit` notes, those with the lowest
  /// counters are dropped.
  package func adding(_ note: KeyNote?) -> [KeyNote] {
    guard let note else { return self }
    let isSame = { (other: KeyNote) in other.key == note.key && other.user == note.user }
    if contains(where: { isSame($0) && $0.counter >= note.counter }) { return self }
    return (filter { !isSame($0) } + [note]).sorted(on: \.counter).suffix(Self.limit)
  }
}
