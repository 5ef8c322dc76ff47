import ClusterModel

/// The identity of data, by what the operator has written. See the table in docs/design/data.md.
struct DataName: Hashable, CustomStringConvertible {
  enum Kind { case volume, anonymous, path, relative }

  let kind: Kind
  /// The scope that shares the data: a stack, a slot or a node. Empty means the whole cluster.
  let scope: String
  let text: String

  static func volume(_ name: String) -> Self { Self(kind: .volume, scope: "", text: name) }

  var description: String { "\(kind) \(text)" + (scope.isEmpty ? "" : " of \(scope)") }
  /// The stack, or the service outside a stack.
  var project: Substring { scope.prefix(while: \.isLetter) }
  var isPath: Bool { kind == .path || kind == .relative }

  /// The name that an absolute path of a first replica has in its whole stack.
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
  /// It does not hold its slot on a node.
  var mayStayBehind = false
}

/// What the judge knows. It is derived from commands and disks, and never from the managers' records.
struct DataAccount {
  struct Entry {
    var marker: Marker
    /// A task has mounted it under this name, so its node knows that it is the newest.
    var isConfirmed = true
    /// Its machine was cut off or removed, or it was moved, since it was last mounted.
    var wasOutOfReach = false
    /// A command has said that it is left behind, and it has not been mounted since.
    var isSaid = false
  }

  enum Permit: Comparable { case trash, delete }

  /// The data that each name has.
  var entries: [DataName: Entry] = [:]
  /// What the operator has asked to be deleted.
  var permits: [Marker: Permit] = [:]
  /// By stack: the volumes that it has declared, and has not called external since.
  var ownVolumes: [String: Set<String>] = [:]

  /// Paths for which the operator has asked for several directories: by constraints, spreading, a release or a choice.
  /// That frees only a slot's first mount from joining the others.
  var splitPaths: Set<DataName> = []

  /// - Parameter node: where a global service's task is.
  func uses(of task: TaskSpec, service: String, slot: Int, node: NodeID?) -> [DataUse] {
    let own = slot > 0 ? "\(service).\(slot)" : "\(service).\(node ?? "")"
    var uses = task.container.mounts.filter { !$0.isAnonymousVolume }.map { mount in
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
      // The replicas of a Compose service share a path, unless they were asked to spread or have had their own.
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
