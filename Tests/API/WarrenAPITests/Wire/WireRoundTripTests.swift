import ClusterModel
import SwiftProtobuf
import Testing
import WarrenAPI
import WarrenProto

/// Random values of every model survive encoding and decoding, and between them they use every field of the protos.
struct WireRoundTripTests {
  /// A new stored kind needs a row here, and a new field a line in its generator in `RandomModel`.
  static let kinds: [WireKind] = [
    WireKind({ $0.cluster() }, wire: { $0.wire }, model: { try Cluster(wire: $0) }),
    WireKind({ $0.node() }, wire: { $0.wire }, model: { try ClusterNode(wire: $0) }),
    WireKind({ $0.service() }, wire: { $0.wire }, model: { try ClusterService(wire: $0) }),
    WireKind({ $0.task() }, wire: { $0.wire }, model: { try ClusterTask(wire: $0) }),
    WireKind({ $0.token() }, wire: { $0.wire }, model: { try JoinToken(wire: $0) }),
    WireKind({ $0.secret() }, wire: { $0.wire }, model: { try ClusterSecret(wire: $0) }),
    WireKind({ $0.secretValue() }, wire: { $0.wire }, model: { SecretValue(wire: $0) }),
    WireKind({ $0.volume() }, wire: { $0.wire }, model: { try ClusterVolume(wire: $0) }),
    WireKind({ $0.network() }, wire: { $0.wire }, model: { ClusterNetwork(wire: $0) }),
    WireKind({ $0.imageRecord() }, wire: { $0.wire }, model: { ImageRecord(wire: $0) }),
    WireKind({ $0.request() }, wire: { $0.wire }, model: { try RequestRecord(wire: $0) }),
    WireKind({ $0.alertReceiver() }, wire: { $0.wire }, model: { try AlertReceiver(wire: $0) }),
    WireKind({ $0.ingressCertificate() }, wire: { $0.wire }, model: { try IngressCertificate(wire: $0) }),
    WireKind({ $0.acmeAccount() }, wire: { $0.wire }, model: { ACMEAccount(wire: $0) }),
    WireKind({ $0.issuedContext() }, wire: { $0.wire }, model: { try IssuedContext(wire: $0) }),
    WireKind({ $0.auditRecord() }, wire: { $0.wire }, model: { try AuditRecord(wire: $0) }),
    WireKind({ $0.stack() }, wire: { $0.wire }, model: { try ClusterStack(wire: $0) }),
    WireKind({ $0.stackDeploy() }, wire: { $0.wire }, model: { try StackDeploy(wire: $0) }),
    WireKind({ $0.backupDestination() }, wire: { $0.wire }, model: { BackupDestination(wire: $0) }),
    WireKind({ $0.backupRecord() }, wire: { $0.wire }, model: { BackupRecord(wire: $0) }),
    WireKind({ $0.backupPlan() }, wire: { $0.wire }, model: { try BackupPlan(wire: $0) }),
    WireKind({ $0.standbyGroup() }, wire: { $0.wire }, model: { try StandbyGroup(wire: $0) }),
    WireKind({ $0.standbyPlan() }, wire: { $0.wire }, model: { try StandbyPlan(wire: $0) }),
    WireKind({ $0.operation() }, wire: { $0.wire }, model: { try ClusterOperation(wire: $0) }),

    WireKind({ $0.nodeSecret() }, wire: { $0.wire }, model: { try NodeSecret(wire: $0) }),
    WireKind({ $0.networkRecord() }, wire: { $0.wire }, model: { NetworkRecord(wire: $0) }),
    WireKind({ $0.catalogRecord() }, wire: { $0.wire }, model: { CatalogRecord(wire: $0) }),
    WireKind({ $0.ingressRecord() }, wire: { $0.wire }, model: { IngressRecord(wire: $0) }),
    WireKind({ $0.statusUpdate() }, wire: { $0.wire }, model: { try TaskStatusUpdate(wire: $0) }),
    WireKind({ $0.managerAddress() }, wire: { $0.wire }, model: { ManagerAddress(wire: $0) }),
    WireKind({ $0.registryLogin() }, wire: { $0.wire }, model: { RegistryLogin(wire: $0) }),

    WireKind({ $0.logQuery() }, wire: { $0.wire(of: "t") }, model: { LogQuery(wire: $0) }),
    WireKind({ $0.logLine() }, wire: { $0.wire }, model: { try LogLine(wire: $0) }),
    WireKind({ $0.execCommand() }, wire: { $0.wire(in: "t") }, model: { ExecCommand(wire: $0) }),
    WireKind({ $0.pullProgress() }, wire: { $0.wire(on: "n") }, model: { PullProgress(wire: $0) }),
    WireKind({ $0.peerStatus() }, wire: { $0.wire(on: "n") }, model: { try MeshPeerStatus(wire: $0) }),
    WireKind({ $0.usage() }, wire: { $0.wire(on: "n") }, model: { ResourceUsage(wire: $0) }),
  ]

  /// The fields that no model holds.
  private static let exempt: Set = [
    // Only the API's responses or the CLI fill in these fields.
    "Node.reserved", "Node.clock_problem", "Node.network_problem", "Service.tally", "Service.waiting_for",
    "Secret.services",
    "Network.services", "Network.range", "Volume.services", "Volume.size_bytes", "Volume.unknown", "Volume.missing",
    "Usage.name", "Usage.cpu_percent", "Usage.tasks", "Image.recorded_at", "Image.is_local", "Stack.data_places",
    "Volume.last_backup_at", "Service.image_check", "Service.state", "Volume.standby_status",
    "Operation.progress", "Operation.done_bytes", "Operation.total_bytes", "StackDeploy.failed",
    "StackDeploy.changed_keys", "Task.node_down", "Volume.node_down", "Service.new_image_tried",
    "Volume.deleted_at", "Volume.empty", "Image.defaults", "Image.platform",
    // These fields hold only what a node keeps of a volume. The round trip still compares that part.
    "DataLocation.trashed", "Undelete.trashed", "Volume.notes",
    // These fields name the task or the node that a value is for.
    "LogOperation.task", "ExecStart.task", "ExecStart.service", "Image.node_id", "Peer.node_id", "Usage.node_id",
    "LogEntry.task_id", "LogEntry.service_name", "LogEntry.slot", "LogEntry.node_id",
    // These fields choose how lines travel; see LogBatchTests.
    "LogEntry.batch", "LogOperation.accepts_batches",
    // This field is never set, because values are stored in `SecretValue`.
    "Secret.sealed_data",
  ]

  @Test(arguments: kinds) func everyFieldOfAModelSurvivesTheWire(_ kind: WireKind) throws {
    var coverage = FieldCoverage(try ProtoSchema())
    for seed: UInt64 in 1...200 { try coverage.record(try kind.roundTrip(seed)) }
    let untested = coverage.untestedFields(of: kind.message, except: Self.exempt)
    #expect(untested.isEmpty, "these fields are never set or never vary; add them to RandomModel and the wire mapping")
  }

  @Test(arguments: ["StoreSnapshot", "AssignmentPart"])
  func everyMessageTypeInTheStoreOrInAssignmentsHasARoundTripTest(in message: String) throws {
    let schema = try ProtoSchema()
    let members = try #require(schema.messages[message]).map(\.type).filter { schema.messages[$0] != nil }
    #expect(!members.isEmpty)
    #expect(Set(members).subtracting(Self.kinds.map(\.message)).isEmpty, "add a row to `kinds`")
  }

  @Test func theFieldCoverageCheckReportsFieldsThatTestDataNeverSetsOrNeverVaries() throws {
    var coverage = FieldCoverage(try ProtoSchema())
    for id in ["a", "b"] {
      var network = Warren_V1_Network()
      network.id = id
      network.name = "constant"
      network.labels = [id: ""]
      network.meta.createdAt = Timestamp(seconds: Int64(id == "a" ? 1 : 2)).wire
      try coverage.record(network)
    }
    #expect(
      coverage.untestedFields(of: "Network", except: Self.exempt)
        == ["Meta.updated_at", "Meta.version", "Network.bindings", "Network.internal", "Network.name"])
  }

  @Test func aDurationOutOfRangeIsClampedToProtobufsLimits() {
    let longest = Duration(wire: Google_Protobuf_Duration(seconds: .max, nanos: .max))
    #expect(longest == Duration.seconds(315_576_000_000) + .nanoseconds(999_999_999))
    #expect(Duration(wire: Google_Protobuf_Duration(seconds: .min, nanos: .min)) == Duration.zero - longest)
  }

  @Test func anAssignmentSurvivesBeingSplitIntoPartsOfAnySize() throws {
    for seed: UInt64 in 1...200 {
      var random = RandomModel(seed: seed)
      let tasks = (0..<random.int(0...20)).map { _ in random.task() }
      var assignment: Assignment =
        random.bool() ? .complete(tasks) : .change(updated: tasks, removed: random.texts().map { TaskID($0) })
      assignment.secrets = Changes(
        updated: (0..<random.int(0...3)).map { _ in random.nodeSecret() }, removed: random.texts().map { .init($0) })
      assignment.network = Changes(updated: random.list { $0.networkRecord() }, removed: random.texts())
      assignment.catalog = Changes(updated: random.list { $0.catalogRecord() }, removed: random.texts())
      assignment.ingress = Changes(updated: random.list { $0.ingressRecord() }, removed: random.texts())
      assignment.backups = Changes(updated: random.list { $0.backupPlan() }, removed: random.texts())
      assignment.standbys = Changes(updated: random.list { $0.standbyPlan() }, removed: random.texts())
      let limit = random.pick([1, 200, 2000, 1 << 20])
      let parts = try assignment.wire(partBytes: limit)
      #expect(parts.count <= 1 || limit < 1 << 20)
      var assembly = AssignmentAssembly()
      let added = try parts.map { try assembly.add($0) }
      #expect(added.dropLast().allSatisfy { $0 == nil } && added.last == assignment, "seed \(seed)")
    }
  }

  @Test func aMultipartAssignmentIsRefusedIfAnIncrementalPartFollowsAFullPart() throws {
    var assembly = AssignmentAssembly()
    let first = try assembly.add(
      .with {
        $0.complete = true
        $0.more = true
      })
    #expect(first == nil)
    #expect(throws: WarrenError.self) { _ = try assembly.add(Warren_V1_AssignmentPart()) }
  }

  @Test func anUnknownSessionErrorCodeBecomesInternalError() {
    let error = WarrenError(wire: Warren_V1_SessionError(WarrenError(.notFound, "no task t; look elsewhere")))
    #expect(error.code == .notFound && error.message == "no task t; look elsewhere")
    #expect(WarrenError(wire: Warren_V1_SessionError(CancellationError())).code == .internalError)
    #expect(WarrenError(wire: .with { $0.code = "later" }).code == .internalError)
  }

  @Test func execInputAndOutputSurviveTheWire() throws {
    for input: ExecInput in [.stdin([1, 2]), .resize(TerminalSize(columns: 80, rows: 24)), .stdinClosed] {
      #expect(try ExecInput(wire: input.wire) == input)
    }
    for output: ExecOutput in [.stdout([1]), .stderr([]), .exit(137), .exit(-1)] {
      #expect(ExecOutput(wire: output.wire) == output)
    }
    #expect(try ExecInput(wire: Warren_V1_ExecRequest()) == nil)
    var start = Warren_V1_ExecRequest()
    start.start = Warren_V1_ExecStart()
    #expect(throws: WarrenError.self) { try ExecInput(wire: start) }
  }

  @Test func modelEnumsHaveTheNamesAndNumbersOfTheirProtobufEnums() {
    func same<Model, Wire: SwiftProtobuf.Enum>(_ model: [Model], _: Wire.Type)
    where Model: RawRepresentable<UInt8>, Wire: CaseIterable, Wire.RawValue == Int {
      #expect(model.map { "\($0)" } == Wire.allCases.dropFirst().map { "\($0)" })
      #expect(model.map { Int($0.rawValue) } == Wire.allCases.dropFirst().map(\.rawValue))
    }
    same(ClusterModel.ExitStatus.Cause.allCases, Warren_V1_ExitCause.self)
    same(TaskState.allCases, Warren_V1_TaskState.self)
    same([ClusterTask.DesiredState.running, .shutdown, .remove], Warren_V1_DesiredState.self)
    same(ClusterNode.Role.allCases, Warren_V1_Role.self)
    same([ClusterNode.State.ready, .down], Warren_V1_NodeState.self)
    same([ClusterNode.Availability.active, .drain], Warren_V1_Availability.self)
    same([TaskSpec.NetworkMode.bridge, .host, .none], Warren_V1_NetworkMode.self)
    same([PublishedPort.TransportProtocol.tcp, .udp], Warren_V1_Protocol.self)
    same(ClusterSecret.Kind.allCases, Warren_V1_SecretKind.self)
    same([Mount.Kind.bind, .tmpfs, .volume], Warren_V1_MountKind.self)
    same([RestartPolicy.Condition.any, .onFailure, .none], Warren_V1_RestartCondition.self)
    same([UpdatePolicy.Order.startFirst, .stopFirst], Warren_V1_UpdateOrder.self)
    same([Rollout.Kind.update, .rollback], Warren_V1_RolloutKind.self)
    same([Rollout.State.running, .paused, .completed, .staged, .promoted], Warren_V1_RolloutState.self)
    same([LogLine.Stream.stdout, .stderr], Warren_V1_LogStream.self)
    same([TaskHealth.State.starting, .healthy, .unhealthy], Warren_V1_HealthState.self)
    same(RandomModel.findingKinds, Warren_V1_FindingKind.self)
    same([Finding.Severity.info, .warning], Warren_V1_Severity.self)
    same(Condition.Severity.allCases, Warren_V1_ConditionSeverity.self)
    same(AlertReceiver.Format.allCases, Warren_V1_AlertFormat.self)
    same(IngressCertificate.Source.allCases, Warren_V1_CertificateSource.self)
    same(RandomModel.operationKinds, Warren_V1_OperationKind.self)
    same(RandomModel.operationStates, Warren_V1_OperationState.self)
    same(RandomModel.operationSteps, Warren_V1_OperationStep.self)
    for kind in RandomModel.objectKinds { #expect("\(ObjectName(kind, "").wire.kind)" == "\(kind)") }
    same(DiskItem.Kind.allCases, Warren_V1_DiskItemKind.self)
    same(MeshPeerStatus.Path.allCases, Warren_V1_PeerPath.self)
    same([TaskEndpoint.State.notReady, .serving, .stopping, .onBridge], Warren_V1_TaskEndpoint.State.self)
  }
}
