import ClusterModel
import Testing

@testable import ClusterStore
@testable import DataRules
@testable import Dispatching
@testable import Orchestration

/// The placement of tasks with volumes, by the reconciler on a store with three workers.
@Suite struct VolumePlacementTests {
  private var store = StoreTransaction(base: StoreView())
  private var view: StoreView { store.view }

  init() throws {
    for name in ["n1", "n2", "n3"] {
      var node = ClusterNode(id: NodeID(name), roles: [.worker], description: NodeDescription(hostname: name))
      node.state = .ready
      try store.put(node)
    }
  }

  private mutating func add(_ name: String, _ volumes: String..., change: (inout ServiceSpec) -> Void = { _ in }) throws
  {
    var spec = ServiceSpec(name: name, task: TaskSpec(container: ContainerSpec(image: "x")))
    spec.task.container.mounts = volumes.enumerated().map { Mount(kind: .volume, source: $1, target: "/m\($0)") }
    change(&spec)
    try store.put(ClusterService(id: ServiceID(name), spec: spec))
  }

  /// Runs the reconciler a few times. Between the passes, the ready workers start and stop their tasks.
  private mutating func settle(imageVolumes: [String] = []) throws {
    for _ in 0..<4 {
      store = StoreTransaction(base: view)
      _ = try Reconciler(now: .epoch, newID: { .random() }, budget: TransactionBudget(bytes: .max))
        .run(view.services.map(\.id).sorted(), placement: true, in: &store)
      let reports = view.tasks.filter(\.isPlaced).compactMap { task -> StatusReport? in
        guard let node = task.nodeID, view.node(node)?.state == .ready else { return nil }
        var status = TaskStatus(state: task.desiredState == .running ? .running : .shutdown)
        (status.hasMountedVolumes, status.anonymousVolumes) = (true, imageVolumes)
        return StatusReport(node: node, update: TaskStatusUpdate(taskID: task.id, status: status))
      }
      _ = try StatusReport.apply(reports, to: &store, now: .epoch)
    }
  }

  private mutating func change(_ id: NodeID, _ body: (inout ClusterNode) -> Void) throws {
    var node = try #require(view.node(id))
    body(&node)
    try store.put(node)
  }

  private mutating func update(_ id: ServiceID) throws {
    var service = try #require(view.service(id))
    service.spec.update.monitor = .zero
    service.update(to: service.spec.task, force: true, at: .epoch)
    try store.put(service)
  }

  private func wanted(_ id: ServiceID) -> [ClusterTask] {
    view.tasks(ofService: id).filter { $0.desiredState == .running }
  }
  private func nodes(_ id: ServiceID) -> [NodeID] { wanted(id).compactMap(\.nodeID).sorted() }

  @Test mutating func servicesLinkedBySharedVolumesArePlacedTogether() throws {
    try add("a", "one")
    try add("b", "two")
    try add("c", "one", "two") { $0.task.placement.constraints = ["node.id==n3"] }
    try settle()
    #expect(nodes("a") + nodes("b") + nodes("c") == ["n3", "n3", "n3"])
    #expect(view.volumes.allSatisfy { $0.hasData })
    #expect(throws: WarrenError.self) {
      try VolumeMovePlan(moving: try view.findVolume("one"), to: view.node("n1"), in: view)
    }
  }

  @Test mutating func anUpdateWaitsForTheNodeWithTheData() throws {
    try add("db", "data")
    try settle()
    try change("n1") { $0.state = .down }
    try update("db")
    try settle()
    #expect(wanted("db").map(\.status.message) == ["volume data is on node n1: down"])
    try change("n1") { ($0.state, $0.availability) = (.ready, .drain) }
    try settle()
    #expect(nodes("db") == ["n1"])
  }

  @Test mutating func aNetworkVolumeDoesNotPinItsServiceToANode() throws {
    var volume = ClusterVolume(id: "v", name: "media")
    volume.options = VolumeOptions(["type": "nfs", "device": ":/media"])
    try store.put(volume)
    try add("web", "media")
    try settle()
    // It may only be cut off, and still write.
    try change("n1") { $0.state = .down }
    try settle()
    #expect(nodes("web") == ["n1"])
    try change("n1") { ($0.state, $0.availability) = (.ready, .drain) }
    try settle()
    #expect(nodes("web") == ["n2"])
  }

  @Test mutating func aSlotFindsItsVolumeAfterScalingDownAndUp() throws {
    try add("db", "data-{{ .Task.Slot }}") { $0.mode = .replicated(replicas: 3) }
    for replicas in [3, 1, 3] {
      var service = try #require(view.service("db"))
      service.spec.mode = .replicated(replicas: replicas)
      try store.put(service)
      try settle()
      #expect(view.volumeUsers().count == replicas)
    }
    #expect(
      wanted("db").map { "\($0.slot) \($0.volumes[0].name) \($0.nodeID ?? "")" }.sorted() == [
        "1 data-1 n1", "2 data-2 n2", "3 data-3 n3",
      ])
  }

  @Test mutating func anAnonymousVolumeSurvivesAnUpdateAndALossButNotItsNodesRemoval() throws {
    try add("db")
    try settle(imageVolumes: ["/data"])
    try add("other") { $0.task.placement.constraints = ["node.id==n1"] }
    try update("db")
    try settle(imageVolumes: ["/data"])
    let first = try #require(view.volumes.first { $0.owner?.serviceID == "db" })
    #expect(wanted("db").flatMap(\.volumes).map(\.volumeID) == [first.id])
    try change("n1") { $0.state = .down }
    try settle(imageVolumes: ["/data"])
    #expect(nodes("db") == ["n1"])
    try store.remove(try #require(view.node("n1")))
    try settle(imageVolumes: ["/data"])
    let note = "started without its earlier /data, which is kept in volume \(first.name) on node n1"
    #expect(wanted("db").map { $0.volumeNote.hasPrefix(note) } == [true])
    #expect(view.volume(first.id)?.owner?.isSuperseded == true)
  }

  @Test mutating func aReplicaWithAnAnonymousVolumeStaysOnADrainingNode() throws {
    try add("db")
    try settle(imageVolumes: ["/data"])
    let first = wanted("db").map(\.id)
    try change("n1") { $0.availability = .drain }
    try settle(imageVolumes: ["/data"])
    #expect(wanted("db").map(\.id) == first)
    try update("db")
    try settle(imageVolumes: ["/data"])
    #expect(wanted("db").map(\.nodeID) == ["n1"] && view.volumes.count == 1)
  }

  @Test mutating func anAnonymousVolumeBelowAnotherMountSurvivesAnUpdate() throws {
    try add("web", "code") { $0.task.container.mounts.append(Mount(kind: .volume, target: "/m0/node_modules")) }
    try settle(imageVolumes: ["/m0/node_modules"])
    let first = try #require(view.volumes.first { $0.owner != nil })
    try update("web")
    try settle(imageVolumes: ["/m0/node_modules"])
    #expect(wanted("web").flatMap(\.volumes).filter(\.isAnonymous).map(\.volumeID) == [first.id])
  }

  @Test mutating func aGlobalTaskOnARenamedMachineShowsTheCommandThatReattachesItsOldVolume() throws {
    try add("agent", "state") { $0.mode = .global }
    try settle()
    let old = try #require(view.volumes.first { $0.nodeID == "n3" })
    try change("n3") { $0.state = .down }
    for (id, hostname) in [("again", "n3"), ("other", "n4")] {
      var node = ClusterNode(id: NodeID(id), roles: [.worker], description: NodeDescription(hostname: hostname))
      node.state = .ready
      try store.put(node)
    }
    try settle()
    let noted = wanted("agent").filter { !$0.volumeNote.isEmpty }
    #expect(noted.map(\.nodeID) == ["again"])
    #expect(noted.first?.volumeNote.hasSuffix("warren volume adopt \(old.dataID) --name state@again") == true)
  }

  @Test mutating func tasksWaitDuringAVolumeMoveAndStartOnTheNewNode() throws {
    try add("db", "data") { $0.task.pin = true }
    try settle()
    var volume = try view.findVolume("data")
    volume.transfer = .init(action: "moved to node n2", dataID: "copy", term: 1)
    try store.put(volume)
    try VolumeRecords.stopUsers(of: [volume], now: .epoch, in: &store)
    try settle()
    #expect(wanted("db").map(\.status.message) == ["volume data is being moved to node n2"])
    try VolumeLocks.switchToCopy(of: volume, on: "n2", now: .epoch, in: &store)
    try settle()
    #expect(nodes("db") == ["n2"])
    #expect(wanted("db").flatMap(\.volumes).map { "\($0.dataID) \($0.isNew)" } == ["copy false"])
  }
}
