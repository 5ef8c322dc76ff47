package import ClusterModel

/// Builds the messages for a task that is waiting for data. Each message names a command that would unblock the task.
package enum DataChoices {
  /// The commands that would let the slot start after a cluster restore, while a node that may have newer data has not
  /// reported yet. Anonymous volumes without a standby are ignored. Any image may declare such a volume, so counting
  /// them would make every task wait.
  package static func open(for slot: DataSlot, in bindings: DataBindings, _ recovery: DataRecovery?) -> [Finding] {
    guard let recovery, !recovery.awaited.isEmpty, slot.number > 0 else { return [] }
    var records = bindings.anonymousVolumes(ofService: slot.service).filter {
      $0.standby != nil && $0.owner?.slot == slot.number
    }
    records += slot.task.namedVolumes.flatMap { bindings.records(of: $0, for: slot) }
    records.removeAll { $0.ownKey.map(recovery.isOpen) != true || $0.kind == .mount && $0.hostPath == nil }
    var unplaced: [Finding] = []
    for path in slot.task.writtenPaths {
      guard let entry = bindings.entry(of: path, for: slot) else {
        if slot.keys(of: path).allSatisfy(recovery.isOpen) { unplaced.append(node(of: path, for: slot)) }
        continue
      }
      if recovery.isOpen(entry.key) { records.append(entry.record) }
    }
    return records.map(keeping) + unplaced
  }

  /// The status message of a task that, after a restore, waits for `nodes` to report or for the user to run a command.
  package static func message(of open: [Finding], awaiting nodes: Set<NodeID>) -> String {
    let names = nodes.sorted().prefix(8).map(\.rawValue).joined(separator: ", ")
    let commands = open.prefix(3).map(\.text).joined(separator: "; and ")
    return "the cluster was restored, and \(nodes.count == 1 ? "node" : "nodes") \(names) may have newer data; "
      + "connect or remove \(nodes.count == 1 ? "it" : "them"), or \(commands)"
  }

  /// A message that asks the user which node's copy of `path` to use, when the path may exist on several nodes.
  static func node(of path: String, for slot: DataSlot) -> Finding {
    let user = slot.sharesPaths ? slot.service : "\(slot.service).\(slot.number)"
    let text = "choose with: warren volume adopt NODE:\(path.shellWord) --service \(user)"
    var finding = Finding(.dataMissing, ObjectName(.volume, path), text: text)
    finding.path = path
    finding.remedy = .adopt
    return finding
  }

  /// The commands that would unblock a slot whose data keeps it pending. Only unreachable data may be given up.
  static func holding(_ records: [ClusterVolume], _ slot: DataSlot, in bindings: DataBindings) -> [Finding] {
    records.flatMap { record -> [Finding] in
      guard record.hold != .lost, let node = record.nodeID.flatMap({ bindings.nodes[$0] }), node.state == .ready else {
        return [givingUp(record, for: slot, in: bindings)]
      }
      let other = records.compactMap(\.nodeID).first { $0 != node.id }
      let choices = other.map { joining(record, to: $0, slot, in: bindings) } ?? allowing(record, on: node, slot)
      return choices.isEmpty ? [record.finding(.dataMissing, "it needs \(record.placeText)")] : choices
    }
  }

  /// The commands that would unblock a slot that needs both `record` and other data on a different node, `node`.
  private static func joining(
    _ record: ClusterVolume, to node: NodeID, _ slot: DataSlot, in bindings: DataBindings
  ) -> [Finding] {
    guard bindings.nodes.isUp(node) else { return [] }
    var choices: [Finding] = []
    if !record.isPath, record.options.isEmpty {
      choices.append(record.choice(.move, "to bring them together: warren volume move \(record.name) --to \(node)"))
    }
    if let mount = slot.task.container.mounts.first(where: { bindings.isMount($0, of: record, for: slot) }) {
      let command = "warren service update \(slot.service) --mount-rm \(mount.target.shellWord)"
      choices.append(record.choice(.removeMount, "to run without \(record.placeText): \(command)"))
    }
    return choices
  }

  private static func allowing(_ record: ClusterVolume, on node: ClusterNode, _ slot: DataSlot) -> [Finding] {
    let excluding = slot.task.placement.constraints.filter { (try? Constraint(parsing: $0))?.matches(node) == false }
    return excluding.prefix(1).map { constraint in
      let command = "warren service update \(slot.service) --constraint-rm \(constraint.shellWord)"
      return record.choice(.removeConstraint, "to run it there: \(command)")
    }
  }

  private static func givingUp(_ record: ClusterVolume, for slot: DataSlot, in bindings: DataBindings) -> Finding {
    let outer = bindings.paths.outermost(record)
    let start = "to start without \(record.placeText)"
    if record.shared != nil, record.hold == nil {
      let command = record.standby == nil ? "release" : "failover"
      return record.choice(
        .release, "if that node is really off, start them elsewhere: warren volume \(command) \(record.argument)")
    }
    if outer.standby != nil, record.hold == nil {
      let failover = "to use its standby: warren volume failover \(outer.argument)"
      let removal = "warren volume update \(outer.argument) --no-standby --force"
      return outer.choice(.removeStandby, "\(failover); \(start), first run: \(removal)")
    }
    guard outer.isPath, let origin = outer.origin, record.hold == nil else {
      return record.choice(.release, "\(start): warren volume release \(record.argument)")
    }
    // The path may belong to another project that shares a volume with this slot. That project must then be deployed.
    let deploy = origin.project == slot.project ? "deploy" : "deploy project \(origin.project)"
    let path = origin.path.isEmpty ? "PATH" : origin.path.shellWord
    return record.choice(.useLocal, "\(start), \(deploy) with --use-local \(path)")
  }

  private static func keeping(_ record: ClusterVolume) -> Finding {
    if record.id.rawValue.isEmpty {
      let commands = "warren volume create \(record.name) && warren volume adopt \(record.name)"
      return record.choice(.create, "start empty with: \(commands)")
    }
    let result = record.hasData ? "use \(record.placeText)" : "start \(record.placeText) empty"
    return record.choice(.adopt, "\(result) with: warren volume adopt \(record.argument)")
  }
}

extension DataBindings {
  fileprivate func isMount(_ mount: Mount, of record: ClusterVolume, for slot: DataSlot) -> Bool {
    let root = mount.dataPath.flatMap { paths.relativeRoot(of: $0, in: slot.task) }
    return root?.id == record.id || records(of: mount, for: slot).contains { $0.id == record.id }
  }
}

extension ClusterVolume {
  /// The argument that identifies the record on a command line: its name, or its id for an absolute path.
  package var argument: String { name == path ? id.rawValue : name }

  fileprivate func choice(_ remedy: Finding.Remedy, _ text: String) -> Finding {
    var choice = finding(.dataMissing, text)
    choice.remedy = remedy
    return choice
  }
}
