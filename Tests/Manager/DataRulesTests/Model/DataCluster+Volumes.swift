import ClusterModel

@testable import ClusterStore
@testable import DataRules
@testable import ManagerTestKit
@testable import Orchestration

/// The commands on volumes. Each does what its handler in `ManagerAPI` does.
extension DataCluster {
  /// All records, in an order that does not depend on their ids.
  var records: [ClusterVolume] { view.volumes.sorted { ($0.name, $0.nodeID ?? "") < ($1.name, $1.nodeID ?? "") } }

  /// What `volume list --deleted` shows.
  var trash: [DataSurvey.Found] { found { copy, _ in copy.deletedAt != nil } }

  /// What `volume list` shows as unknown.
  var unknownVolumes: [DataSurvey.Found] { found { $0.deletedAt == nil && !view.knows(data: $0.dataID, on: $1) } }

  func delete(volume: ClusterVolume, now isFinal: Bool = false) throws {
    try removeRecord(volume)
    guard let location = volume.location(toTrash: !isFinal, now: now) else { return }
    if !volume.isPath, volume.options.isEmpty { judge.noteDeletion(of: location, isFinal: isFinal) }
    judge.noteChoice(of: volume)
    judge.noteGivenUp(volume.name, at: volume.hostPath, on: location.node)
    dispose(of: location)
  }

  /// - Returns: the names of the deleted volumes.
  @discardableResult
  func prune(all: Bool) throws -> [String] {
    let keepers = bug == .prunesByUsers ? view.volumeUsers() : VolumeUsage.volumeKeepers(in: view)
    let unused = records.filter {
      keepers[$0.id] == nil && $0.labels[ClusterVolume.promotedLabel] == nil
        && ($0.kind == .anonymous || all && [.named, .mount].contains($0.kind))
    }
    judge.notePrune(all: all, view)
    var deleted: [String] = []
    for volume in unused where (try? removeRecord(volume)) != nil {
      if let location = volume.location(toTrash: true, now: now) { dispose(of: location) }
      if !volume.options.isEmpty { judge.noteGivenUp(volume.name, at: nil, on: nil) }
      deleted.append(volume.name)
    }
    try judge.checkDisks()
    return deleted
  }

  func undelete(_ found: DataSurvey.Found, replaces: Bool = false) throws {
    let outcome = try update {
      try VolumeUndeleter.undelete(found.copy, on: found.node, as: nil, replaces: replaces, now: now, in: &$0)
    }
    reach(found.node)?.disk.update(found.copy.dataID) { $0.deletedAt = nil }
    for location in outcome.replaced.compactMap({ $0.location(toTrash: true, now: now) }) {
      if replaces { judge.noteDeletion(of: location, isFinal: false) }
      dispose(of: location)
    }
    judge.noteReturn(of: found.copy, on: found.node, isAnonymous: view.volume(named: found.copy.name)?.owner != nil)
  }

  func adopt(_ found: DataSurvey.Found) throws {
    try update { _ = try VolumeRecords.adopt(found.copy, on: found.node, as: found.copy.name, now: now, in: &$0) }
    judge.noteReturn(of: found.copy, on: found.node, isAnonymous: view.volume(named: found.copy.name)?.owner != nil)
  }

  /// Models `volume adopt NODE:PATH`.
  func choose(_ choice: PathChoice, on number: Int) throws {
    trace.append("#   chooses machine \(number) for \(choice.path) of \(choice.service).\(choice.slot)")
    if machine(number).disk.unmounted == nil { machine(number)[holding: choice.path].make(choice.path) }
    try update { _ = try choice.choose(machine(number).id, survey([choice.path]), now: now, in: &$0) }
    judge.noteChoice(of: choice)
  }

  /// Repeats a command for as long as it asks for a path's node, answering each time with the node that has the data.
  func choosingPaths(_ command: () throws -> Void) throws {
    var asked: Set<String> = []
    while true {
      do { return try command() } catch let error as WarrenError {
        guard let choice = error.cause as? PathChoice else { throw error }
        try judge.shared.checkQuestion(about: choice.path)
        guard asked.insert("\(choice.path) \(choice.service) \(choice.slot)").inserted else {
          throw DataViolation(.progress, "a choice does not end the refusal: \(error)")
        }
        let candidates = machines.filter { choice.candidates.contains($0.id) }
        try choose(choice, on: (judge.machine(for: choice, among: candidates) ?? candidates[0]).number)
      }
    }
  }

  @discardableResult
  func release(_ volume: ClusterVolume) throws -> [Finding] {
    guard let node = volume.nodeID else { throw WarrenError(.failedPrecondition, "it is on no node") }
    try StandbyGuards.requireNoStandby(toRelease: volume, in: view)
    let plan = DataPlan(survey: ask(volume.hostPath.map { [$0] }), now: now)
    return try change(volume.hostPath != nil ? view.volumeUsers()[volume.id] ?? [] : [], givesUp: true) {
      let before = view
      let findings = try update { try plan.release(volume, in: &$0) }
      let directory = volume.directory
      try judge.checkRelease(of: directory, on: node, before, findings)
      judge.noteChoice(of: volume)
      judge.shared.noteOverride(on: node)
      if view.volume(volume.id) == nil { judge.shared.noteGivenUp(directory) }
      judge.noteGivenUp(volume.name, at: directory, on: node)
      return findings
    }
  }

  /// Models `volume move`. Time passes until the volume's users have stopped.
  func move(_ volume: ClusterVolume, to number: Int) throws {
    let plan = try VolumeMovePlan(moving: volume, to: view.node(machine(number).id), in: view)
    guard let source = reach(volume.nodeID), let target = reach(plan.target) else { throw Self.unreachable }
    let survey = survey([])
    if let volume = plan.volumes.first(where: { $0.hasData && survey.lacks($0) }) {
      throw WarrenError(.failedPrecondition, "the data of \(volume.name) is not on its node")
    }
    judge.noteOutage(of: source)
    let locked = try lock(plan.volumes + plan.shared)
    var disposed: [DataLocation] = []
    var copied: Set<VolumeID> = []
    for volume in locked where volume.shared == nil {
      let hasData = source.disk.copy(volume.dataID) != nil
      if hasData, let new = volume.transfer?.dataID {
        store(volume, as: new, on: target)
        let old = ModelDisk.directory(of: volume.dataID)
        for (directory, marker) in source.disk.markers where directory.isWithin(old) {
          target.disk.make(ModelDisk.directory(of: new) + directory.dropFirst(old.count), marker: marker)
          judge.noteOriginal(of: marker, at: directory, on: source)
        }
      }
      if hasData { copied.insert(volume.id) }
      if let location = volume.location(toTrash: volume.hasData, isExpendable: true, now: now) {
        disposed.append(location)
      }
    }
    try update { transaction in
      let graph = DataGraph(transaction.view)
      for volume in locked where volume.shared == nil {
        let hasData = copied.contains(volume.id)
        try VolumeLocks.switchToCopy(of: volume, on: target.id, hasData: hasData, now: now, in: &transaction)
      }
      guard let shared = locked.first(where: { $0.shared != nil }) else { return }
      try WriterGroup(of: shared, graph: graph, in: transaction.view).move(to: target.id, now: now, in: &transaction)
    }
    for location in disposed { dispose(of: location) }
  }

  /// Models `TrashCollector` and the standbys under disk pressure.
  func runShort(_ number: Int) throws {
    let machine = machine(number)
    let trash = machine.disk.copies.filter { $0.deletedAt != nil }
    for id in machine.trees.keys { try machine.trees[id]?.runShort() }
    try judge.checkOnlyCopies {
      for copy in trash where copy.givesWay(among: trash) || bug == .emptiesTrash {
        machine.disk.dispose(of: DataLocation(node: machine.id, dataID: copy.dataID, volume: copy.name))
      }
    }
  }

  /// Imports an archive that holds a new marker. Time passes until the volume's users have stopped.
  func importVolume(_ name: String, on number: Int, replaces: Bool = false, now isFinal: Bool = false) throws {
    let existing = view.volume(named: name)
    var volume = existing ?? ClusterVolume(id: newID(), name: name)
    var importer = VolumeImporter { _ in }
    importer.replaces = replaces
    if volume.nodeID == nil { importer.requestedNode = machine(number).id.rawValue }
    guard let target = reach(try importer.plan(name, ask([]), in: view).1) else { throw Self.unreachable }
    if existing == nil {
      volume.usedAt = now
      volume.nodeID = target.id
      volume.hasData = true
      try update {
        try VolumeRecords.create(volume, in: &$0)
        try Rebinding.keep(volume, in: &$0)
      }
    } else if let locked = try lock([volume]).first, let new = locked.transfer?.dataID {
      try update { try VolumeLocks.switchToCopy(of: locked, on: target.id, now: now, in: &$0) }
      if let location = locked.location(toTrash: !isFinal, now: now) {
        if replaces { judge.noteDeletion(of: location, isFinal: isFinal) }
        dispose(of: location)
      }
      volume.dataID = new
      volume.usedAt = now
    }
    store(volume, as: volume.dataID, on: target)
    try judge.checkImport(into: name, at: ModelDisk.directory(of: volume.dataID), on: target, replaces: replaces)
  }

  static let unreachable = WarrenError(.failedPrecondition, "a node cannot be reached")

  func store(_ volume: ClusterVolume, as dataID: String, on machine: ModelMachine) {
    machine.disk.update(dataID) { copy in
      copy = VolumeCopy(volume)
      copy.dataID = dataID
    }
  }

  /// - Returns: the volumes as they are once no task uses them.
  func lock(_ volumes: [ClusterVolume]) throws -> [ClusterVolume] {
    let prefix = (newID() as VolumeID).rawValue
    try update { try VolumeLocks.lock(volumes, action: "copied", prefix: prefix, term: 1, now: now, in: &$0) }
    for _ in 0..<10 where !view.tasks(using: volumes).isEmpty || machines.contains(where: \.isStopping) { try tick() }
    guard view.tasks(using: volumes).isEmpty else {
      throw DataViolation(.progress, "the users of a locked volume do not stop")
    }
    return volumes.compactMap { view.volume($0.id) }
  }

  private func removeRecord(_ volume: ClusterVolume) throws {
    try update { transaction in
      try VolumeRecords.delete(volume, now: now, in: &transaction)
      if volume.hasData, !volume.isPath, reach(volume.nodeID) == nil { throw Self.unreachable }
    }
  }

  private func found(where isWanted: (VolumeCopy, NodeID) -> Bool) -> [DataSurvey.Found] {
    machines.filter(\.isConnected).flatMap { machine in
      machine.disk.copies.filter { isWanted($0, machine.id) }.map { DataSurvey.Found(node: machine.id, copy: $0) }
    }
  }
}
