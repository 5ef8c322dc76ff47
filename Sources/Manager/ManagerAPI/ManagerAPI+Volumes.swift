import ClusterModel
import ClusterStore
import DataRules
package import GRPCCore
import ManagerCore
import Orchestration
import Protection
import SwiftProtobuf
import WarrenAPI
package import WarrenProto

extension ManagerAPI {
  package func createVolume(request: Warren_V1_CreateVolumeRequest, context: ServerContext) async throws
    -> Warren_V1_CreateVolumeResponse
  {
    var volume = ClusterVolume(
      id: .random(), name: request.name, driver: request.driver.isEmpty ? "local" : request.driver)
    (volume.labels, volume.options) = (request.labels, VolumeOptions(request.options))
    if !request.nodeID.isEmpty { volume.nodeID = try await currentView().findNode(request.nodeID).idForVolumes() }
    if request.hasOrigin { volume.origin = ClusterVolume.Origin(wire: request.origin) }
    if request.hasOwner {
      let owner = request.owner
      volume.owner = .init(serviceID: "", serviceName: owner.serviceName, slot: Int(owner.slot), target: owner.target)
    }
    try volume.validate()
    let id = try await once("CreateVolume", request.requestID) { transaction in
      try VolumeRecords.requireFreeMount(for: volume, in: transaction.view)
      try VolumeRecords.create(try sealer.sealed(volume, in: transaction.view), in: &transaction)
      return volume.id.rawValue
    }
    return try .with { $0.volume = try answer(VolumeID(id)) }
  }

  package func getVolumeByName(request: Warren_V1_GetVolumeByNameRequest, context: ServerContext) async throws
    -> Warren_V1_GetVolumeByNameResponse
  {
    let view = try await currentView()
    guard let volume = try view.volumeIfAny(request.name) else {
      let unknown = try await unknownVolume(request.name, withSizes: true)
      return .with { $0.volume = unknown }
    }
    let inventory = await VolumeInventory.volumes(
      on: view.nodes.filter { $0.id == volume.nodeID }, data: volume.dataID, withSizes: true, copier)
    let answer = Self.answer(volume, VolumeUsage.volumeKeepers(in: view), inventory).withState(in: view)
    return .with { $0.volume = answer.withStandby(among: standbys) }
  }

  package func listVolumes(request: Warren_V1_ListVolumesRequest, context: ServerContext) async throws
    -> Warren_V1_ListVolumesResponse
  {
    let view = try await currentView()
    if request.deleted {
      let trash = await VolumeInventory.trash(in: view, withSizes: request.sizes, copier)
      return try page(request.page, of: trash.entries.map { answer($0, isUnknown: false) }, notes: trash.notes)
    }
    let asked = request.askNodes || request.sizes ? Array(view.nodes) : []
    let inventory = await VolumeInventory.volumes(on: asked, withSizes: request.sizes, copier)
    let records = view.volumes.filter {
      (request.paths || !$0.isPath) && (request.project.isEmpty || $0.concerns(project: request.project))
    }
    let users = VolumeUsage.volumeKeepers(in: view)
    let standbys = standbys
    let known = records.map { Self.answer($0, users, inventory).withState(in: view).withStandby(among: standbys) }
    let unknown = inventory.unknown(in: store.view).map { answer($0, isUnknown: true) }
    return try page(request.page, of: known + unknown, notes: inventory.notes)
  }

  private func page(
    _ wanted: Warren_V1_Page, of volumes: [Warren_V1_Volume], notes: [String]
  ) throws -> Warren_V1_ListVolumesResponse {
    let (page, next) = try Pager(wanted).page(volumes, by: { "\($0.id)/\($0.nodeID)" }, wire: { $0 })
    return .with {
      $0.volumes = page
      $0.nextPageToken = next
      $0.notes = notes
    }
  }

  package func releaseVolume(request: Warren_V1_ReleaseVolumeRequest, context: ServerContext) async throws
    -> Warren_V1_ReleaseVolumeResponse
  {
    let record = try? await currentView().findVolume(request.id)
    let survey = await survey(record?.hostPath.map { [$0] })
    let (id, findings) = try await store.update { transaction -> (VolumeID, [Finding]) in
      if let record = try transaction.outcome(of: "ReleaseVolume", requestID: request.requestID) {
        return (VolumeID(record.objectID), [])
      }
      let volume = try transaction.view.findVolume(request.id)
      try volume.requireUnlocked()
      try StandbyGuards.requireNoStandby(toRelease: volume, in: transaction.view)
      guard volume.nodeID != nil else {
        throw WarrenError(.failedPrecondition, "volume \(volume.name) is on no node; there is nothing to release")
      }
      try transaction.remember("ReleaseVolume", requestID: request.requestID, object: volume.id.rawValue)
      return (volume.id, try dataPlan(survey).release(volume, in: &transaction))
    }
    return .with {
      $0.volume = (try? answer(id)) ?? .with { $0.id = id.rawValue }
      $0.findings = findings.map(\.wire)
    }
  }

  package func adoptVolume(request: Warren_V1_AdoptVolumeRequest, context: ServerContext) async throws
    -> Warren_V1_AdoptVolumeResponse
  {
    if let record = try await currentView().request(Identifier(request.requestID)) {
      return try .with { $0.volume = try answer(VolumeID(record.objectID)) }
    }
    if !request.service.isEmpty || request.id.contains(":/") { return try await adoptPath(request) }
    if request.name.isEmpty, let known = try await restoredVolume(request.id) {
      _ = try await once("AdoptVolume", request.requestID) { transaction in
        try Rebinding.keep(known, in: &transaction)
        return known.id.rawValue
      }
      return try .with { $0.volume = try answer(known.id) }
    }
    let unknown = try await volumeToAdopt(request.id)
    let name = request.name.isEmpty ? unknown.name : request.name
    let id = try await once("AdoptVolume", request.requestID) {
      try VolumeRecords.adopt(
        VolumeCopy(wire: unknown), on: NodeID(unknown.nodeID), as: name, now: store.now(), in: &$0
      ).rawValue
    }
    return try .with { $0.volume = try answer(VolumeID(id)) }
  }

  /// After a cluster restore, finds the volume named by `text` if its directory is undecided or already adopted.
  private func restoredVolume(_ text: String) async throws -> ClusterVolume? {
    let view = try await currentView()
    guard view.cluster?.restoration != nil else { return nil }
    let named = try view.volumeIfAny(text).flatMap { view.isOpen($0) ? $0 : nil }
    // A volume shares its id with its first directory. So if `text` is that id, search by directory id instead.
    if let named, named.isPath || named.id.rawValue != text { return named }
    return view.volumes.first { $0.dataID == text && !$0.isRetired && view.isReady($0.nodeID) }
  }

  private func volumeToAdopt(_ id: String) async throws -> Warren_V1_Volume {
    guard let left = try store.view.volumeIfAny(id), left.owner?.isSuperseded == true else {
      return try await unknownVolume(id)
    }
    guard store.view.isReady(left.nodeID) else {
      throw WarrenError(.failedPrecondition, "\(left.placeText) is out of reach; try again when that node is up")
    }
    return left.wire
  }

  private func adoptPath(_ request: Warren_V1_AdoptVolumeRequest) async throws -> Warren_V1_AdoptVolumeResponse {
    let name = request.id.prefix { $0 != ":" }
    let choice = try PathChoice(path: String(request.id.dropFirst(name.count + 1)), user: request.service)
    let survey = await survey([choice.path])
    let id = try await once("AdoptVolume", request.requestID) {
      try choice.choose(try $0.view.findNode(String(name)).id, survey, now: store.now(), in: &$0).rawValue
    }
    return try .with { $0.volume = try answer(VolumeID(id)) }
  }

  func answer(_ id: VolumeID) throws -> Warren_V1_Volume {
    let view = store.view
    return Self.answer(try view.findVolume(id.rawValue), VolumeUsage.volumeKeepers(in: view))
      .withStandby(among: standbys)
  }

  private var standbys: [VolumeID: Warren_V1_StandbyStatus] {
    conditionReader.standbys(in: store.view, now: store.now())
  }

  private func unknownVolume(_ id: String, withSizes: Bool = false) async throws -> Warren_V1_Volume {
    answer(try await VolumeInventory.findUnknown(id, withSizes: withSizes, copier, in: currentView), isUnknown: true)
  }

  /// Describes an unknown or deleted directory as a volume. The id gets a suffix if a real volume has the same id.
  private func answer(_ entry: VolumeInventory.Entry, isUnknown: Bool) -> Warren_V1_Volume {
    var answer = entry.copy.wire
    answer.id = entry.copy.dataID + (store.view.volume(VolumeID(entry.copy.dataID)) == nil ? "" : VolumeCopy.idSuffix)
    answer.nodeID = entry.node.rawValue
    answer.unknown = isUnknown
    return answer
  }

  static func answer(
    _ volume: ClusterVolume, _ users: [VolumeID: [String]] = [:], _ inventory: VolumeInventory = .init()
  ) -> Warren_V1_Volume {
    var answer = volume.wire
    answer.sealedOptions.removeAll()
    (answer.options, answer.bindings, answer.services) = (
      volume.options.withoutPasswords.values, 0, users[volume.id] ?? []
    )
    guard let copies = volume.nodeID.flatMap({ inventory.copies[$0] }), volume.options.isEmpty, !volume.isPath else {
      return answer
    }
    let copy = copies.first { $0.dataID == volume.dataID }
    if let size = copy?.sizeBytes { answer.sizeBytes = size }
    answer.missing = copy == nil && volume.hasData
    return answer
  }
}

extension Warren_V1_Volume {
  fileprivate func withStandby(among standbys: [VolumeID: Warren_V1_StandbyStatus]) -> Self {
    var answer = self
    if let status = standbys[VolumeID(id)] { answer.standbyStatus = status }
    return answer
  }

  fileprivate func withState(in view: StoreView) -> Self {
    var answer = self
    answer.nodeDown = view.node(NodeID(nodeID))?.state == .down
    if let time = view.lastBackup(of: VolumeID(id)) { answer.lastBackupAt = time.wire }
    return answer
  }
}

extension ClusterVolume {
  /// Whether the project has made or used this record. A record from 0.2.0 or from `volume import` may show that only
  /// by its name.
  fileprivate func concerns(project: String) -> Bool {
    let prefix = "\(project)_"
    return origin?.project == project || labels[ServiceSpec.stackLabel] == project || name.hasPrefix(prefix)
      || owner?.serviceName.hasPrefix(prefix) == true || lastUsers.contains { $0.stack == project }
  }
}

extension ClusterTask {
  /// The task as the API shows it, without the passwords in its volumes' options.
  func answer(in view: StoreView) -> Warren_V1_Task {
    var task = self
    // Clients tell from the bindings whether a task stays on a node that is drained or down, and which data keeps it.
    let node = nodeID.flatMap(view.node)
    if node?.state == .down || node?.availability == .drain, !status.state.isTerminal,
      var data = view.ties(of: self).holding(against: Occasion(leaving: node)).compactMap(\.data).first
    {
      data.pins = true
      let list = data.path.isEmpty ? \ClusterTask.volumes : \.paths
      task[keyPath: list] = self[keyPath: list].filter { $0.target != data.target } + [data]
    }
    if UnconfirmedTasks.isAwaited(self, in: view) {
      task.volumeNote = "it must not run twice; if that machine is off: warren task stop \(id)"
    }
    for (index, binding) in task.volumes.enumerated() { task.volumes[index].options = binding.options.withoutPasswords }
    var answer = task.wire
    answer.nodeDown = view.isStateUnknown(self)
    return answer
  }
}
