import ClusterModel

/// Identifies data by the name that the operator has written. See the table in docs/design/data.md.
struct DataName: Hashable, CustomStringConvertible {
  enum Kind { case volume, anonymous, path, relative }

  let kind: Kind
  /// The scope that shares the data: a stack, a slot or a node. Empty means the whole cluster.
  let scope: String
  let text: String

  static func volume(_ name: String) -> Self { Self(kind: .volume, scope: "", text: name) }

  var description: String { "\(kind) \(text)" + (scope.isEmpty ? "" : " of \(scope)") }
  /// The name of the stack, or of the service if it has no stack.
  var project: Substring { scope.prefix(while: \.isLetter) }
  var isPath: Bool { kind == .path || kind == .relative }

  /// The stack-wide name of a first replica's absolute path. Any other name is returned unchanged.
  var inStack: Self {
    kind == .path && scope.hasSuffix(".1") ? Self(kind: kind, scope: String(project), text: text) : self
  }

  func overlaps(_ other: Self) -> Bool {
    kind == other.kind && scope == other.scope && (isPath ? text.overlaps(path: other.text) : text == other.text)
  }
}

/// One mount of one slot.
struct DataUse {
  let name: DataName
  let target: String
  var isWritten = true
  /// Whether the slot may run on another node without this data.
  var mayStayBehind = false
}

/// What the judge knows, derived from commands and disks, and never from the managers' records.
struct DataAccount {
  struct Entry {
    var marker: Marker
    /// Whether a task has mounted the data under this name, so that its node knows it to be the newest.
    var isConfirmed = true
    /// Whether the data was moved, or its machine was cut off or removed, since it was last mounted.
    var wasOutOfReach = false
    /// Whether a command has reported the data as left behind, and it has not been mounted since.
    var isSaid = false
  }

  enum Permit: Comparable { case trash, delete }

  /// The data that each name has.
  var entries: [DataName: Entry] = [:]
  /// The data that the operator has asked to delete.
  var permits: [Marker: Permit] = [:]
  /// The volumes that each stack has declared, and has not called external since.
  var ownVolumes: [String: Set<String>] = [:]

  /// The paths for which the operator has asked for several directories, by constraints, spreading, a release or a
  /// choice. The only effect is that a slot's first mount need not join the other slots' directory.
  var splitPaths: Set<DataName> = []

  /// Leaves out the mounts of the shared file system, which `SharedJudge` follows.
  /// - Parameter node: the node of the task, if the service is global.
  func uses(of task: TaskSpec, service: String, slot: Int, node: NodeID?) -> [DataUse] {
    let own = slot > 0 ? "\(service).\(slot)" : "\(service).\(node ?? "")"
    var uses = task.container.mounts.filter { !$0.isAnonymousVolume && !$0.source.isOnShare }.map { mount in
      if let path = task.variable(mount.target.dropFirst()) {
        let name = DataName(kind: .relative, scope: task.variable("stack") ?? "", text: path)
        return DataUse(name: name, target: mount.target, isWritten: !mount.readOnly)
      }
      if mount.kind == .volume {
        let text = mount.source.replacing("{{.Task.Slot}}", with: "\(slot)")
        let name = DataName(kind: .volume, scope: slot > 0 ? "" : node?.rawValue ?? "", text: text)
        return DataUse(name: name, target: mount.target, isWritten: !mount.readOnly)
      }
      var name = DataName(kind: .path, scope: own, text: mount.source)
      // A Compose service's replicas share a path, unless they were asked to spread or have had their own directory.
      if slot > 1, task.variable("stack") != nil, !task.spreads, entries[name] == nil {
        name = DataName(kind: .path, scope: "\(service).1", text: mount.source)
      }
      return DataUse(name: name, target: mount.target, isWritten: !mount.readOnly, mayStayBehind: !mount.createsSource)
    }
    let anonymous = task.container.mounts.filter(\.isAnonymousVolume).map(\.target) + task.imageVolumes
    for target in anonymous {
      uses.append(
        DataUse(name: DataName(kind: .anonymous, scope: own, text: target), target: target, mayStayBehind: true))
    }
    return uses
  }
}

/// A broken rule.
struct DataViolation: Error, CustomStringConvertible {
  enum Rule: String {
    case sameData = "same name, same data"
    case said = "what is left behind is said"
    case nothingGone = "nothing is gone at once"
    case oneWriter = "one writer"
    case groups = "data of one moment stays together"
    case wayOut = "the offered command ends a wait"
    case progress = "a task whose data is within reach starts"
  }

  let rule: Rule
  let text: String

  init(_ rule: Rule, _ text: String) {
    self.rule = rule
    self.text = text
  }

  var description: String { "\(rule.rawValue): \(text)" }
}
