import ClusterModel
import FoundationEssentials
import GRPCCore
import Logging
import SwiftProtobuf
import WarrenAPI
import WarrenProto

/// Runs the operations that a manager requests on the session, each in its own `Operate` call.
struct OperationServer: Sendable {
  private typealias Inputs = SerialIterator<RPCAsyncSequence<Warren_V1_OperationInput, any Error>>
  private typealias Writer = RPCWriter<Warren_V1_OperationOutput>

  /// The node's implementation of the operations; nil while the node is still starting.
  let operations: (any NodeOperations)?
  /// This node's id. Results, such as lists of images, are labelled with it.
  let node: NodeID
  let logger: Logger

  /// Performs one operation, and streams its output to the manager.
  ///
  /// Unless the operation reads input, both sides finish the call normally instead of cancelling it, even if the
  /// manager stops the operation early. Cancelling a call resets its stream, and swift-nio-http2 closes a connection
  /// after 200 resets in 30 s. That would end the session whenever a client stops following the logs of many tasks.
  /// - Parameter over: finishes when the manager needs nothing more.
  /// - Throws: when the session's certificate is no longer accepted. That ends the session, and the next one uses the
  ///   current certificate.
  func perform(_ start: Warren_V1_OperationStart, over: AsyncStream<Never>, _ stub: ManagerLink.Stub) async throws {
    let (inputs, arrival) = AsyncStream<Inputs>.makeStream()
    let (stopped, stop) = AsyncStream<Never>.makeStream()
    let (written, writing) = AsyncStream<Never>.makeStream()
    // The manager is waiting for this call, so keep trying to connect for as long as the session lasts.
    var options = CallOptions.defaults
    options.waitForReady = true
    do {
      try await stub.operate(options: options) { writer in
        defer { writing.finish() }
        try await writer.write(.with { $0.number = start.number })
        try await firstToEnd({ for await _ in stopped {} }, { try await report(start, inputs, writer) })
      } onResponse: { response in
        // Check here whether the manager refused the call. Otherwise only operations that read input would notice.
        if case .failure(let refusal) = response.accepted { throw refusal }
        arrival.yield(Inputs(response.messages.makeAsyncIterator()))
        arrival.finish()
        // Returning ends the call, so first wait until the manager declares the operation over.
        for await _ in over {}
        stop.finish()
        for await _ in written {}
        for await unread in inputs { while try await unread.next() != nil {} }
      }
    } catch let error as RPCError where error.code == .unauthenticated {
      throw WarrenError(error)
    } catch {
      // Usually the manager is gone or has cancelled the operation, so the error is only logged.
      logger.debug("operation.cut-off", metadata: ["operation": "\(start.number)", "error": "\(error)"])
    }
  }

  /// Runs the operation, and writes how it ended.
  private func report(_ start: Warren_V1_OperationStart, _ inputs: AsyncStream<Inputs>, _ writer: Writer) async throws {
    do {
      try await run(start, inputs, writer)
      try await writer.write(.with { $0.end = true })
    } catch {
      try await writer.write(.with { $0.failure = Warren_V1_SessionError(error) })
    }
  }

  private func run(_ start: Warren_V1_OperationStart, _ inputs: AsyncStream<Inputs>, _ writer: Writer) async throws {
    guard let operations else {
      throw WarrenError(.unavailable, "node \(node) is starting; it does not accept requests yet; try again")
    }
    switch start.request {
    // These operations call `started` themselves, after the checks that may reject them.
    case .logs, .exec, .runBackup, .pullImage, .exportImage, .getGrantorStatus, nil: break
    default: try await started(writer)
    }
    let login = start.hasLogin ? RegistryLogin(wire: start.login) : nil
    switch start.request {
    case .logs(let logs):
      let batches = try await operations.logs(of: TaskID(logs.task), LogQuery(wire: logs))
      try await started(writer)
      for try await lines in batches {
        var batch = LogBatch()
        for line in lines { batch.append(line) }
        let messages = try batch.messages(acceptsBatches: logs.acceptsBatches)
        try await writer.write(contentsOf: messages.map { message in .with { $0.log = message } })
      }
    case .exec(let exec):
      let outputs = try await operations.exec(
        in: TaskID(exec.task), ExecCommand(wire: exec), input: Self.input(try await Self.first(inputs)))
      try await started(writer)
      for try await output in outputs { try await writer.write(.with { $0.exec = output.wire }) }
    case .copyFrom(let source):
      try await operations.copy(CopySource(wire: source), from: TaskID(source.task)) { piece in
        try await writer.write(.with { $0.archive = Data(piece) })
      }
    case .copyTo(let destination):
      let archive = try await Self.source(inputs)
      try await operations.copy(archive, to: CopyDestination(wire: destination), in: TaskID(destination.task))
    case .listProcesses(let request):
      let task = TaskID(request.task)
      let processes = try await operations.processes(of: task).map { $0.wire(in: task) }
      try await writer.write(.with { $0.processes.processes = processes })
    case .signal(let request):
      try await operations.send(signal: request.signal, to: TaskID(request.task))
    case .probeRepository(let access):
      try await backups().probeRepository(BackupAccess(wire: access))
    case .runBackup(let plan):
      let steps = try await backups().runBackup(try BackupPlan(wire: plan))
      try await started(writer)
      for try await step in steps { try await writer.write(.with { $0.backupProgress = step.wire(at: "") }) }
    case .listReplicas:
      let statuses = try await replicas().listReplicas()
      for status in statuses { try await writer.write(.with { $0.replicaStatus = status.wire }) }
    case .syncReplica(let sync):
      try await replicas().syncReplica(ReplicaSync(wire: sync), report: Self.progress(to: writer))
    case .replayWal:
      throw WarrenError(.unimplemented, "this node has no log to replay; upgrade Warren on the managers")
    case .promoteReplica(let promotion):
      let replica = try await replicas().promoteReplica(ReplicaPromotion(wire: promotion))
      try await writer.write(.with { $0.promoted = replica.wire })
    case .listImages:
      try await write(try await operations.listImages(), writer)
    case .loadImages(let load) where load.spare:
      try await operations.loadSpare(Self.archive(try await Self.first(inputs)), isPulled: load.pulled)
    case .pullSpare(let reference):
      let answer = try await operations.pullSpare(reference, login: login)
      try await writer.write(.with { $0.hasSpare_p = answer })
    case .loadImages:
      try await write(try await operations.loadImages(Self.archive(try await Self.first(inputs))), writer)
    case .findLayer(let digest):
      let found = try await operations.hasLayer(digest)
      try await writer.write(.with { $0.hasLayer_p = found })
    case .pullImage(let pull):
      let progress = try await operations.pullImage(
        pull.reference, login: login)
      try await started(writer)
      for try await step in progress { try await writer.write(.with { $0.progress = step.wire(on: node) }) }
    case .lookUpTag(let query):
      let answer = try await operations.lookUpTag(TagQuery(wire: query), login: login)
      try await writer.write(.with { $0.tag = answer.wire })
    case .checkPlatform(let reference):
      let answer = try await operations.hasPlatform(of: reference, login: login)
      try await writer.write(.with { $0.hasPlatform_p = answer })
    case .moveTag(let reference):
      try await operations.moveTag(to: reference)
    case .cloneData(let request):
      let clones = try request.clones.map(DataClone.init(wire:))
      try await operations.cloneData(clones, maxFreeze: Duration(wire: request.maxFreeze), yielding: request.yielding)
    case .listListeners(let task):
      for port in try await operations.listeningPorts(of: TaskID(task)) {
        try await writer.write(.with { $0.listeningPort = UInt32(port) })
      }
    case .guardReserve(let stack):
      try await operations.guardReserve(from: stack)
    case .exportImage(let image):
      let archive =
        try await image.pulled ? operations.exportPulledImage(image.reference) : operations.exportImage(image.reference)
      try await started(writer)
      for try await piece in archive { try await writer.write(.with { $0.archive = Data(piece) }) }
    case .pruneImages(let prune):
      let (references, freed) = try await operations.pruneImages(only: prune.references)
      try await writer.write(
        .with {
          $0.pruned.references = references
          $0.pruned.freedBytes = freed
        })
    case .pruneDownloads:
      let freed = try await operations.pruneDownloads()
      try await writer.write(.with { $0.pruned.freedBytes = freed })
    case .listPeers:
      for peer in try await operations.listPeers() { try await writer.write(.with { $0.peer = peer.wire(on: node) }) }
    case .probePorts(let probes):
      let unreached = try await operations.probePorts([PortProbe](wire: probes))
      try await writer.write(.with { $0.unreached = unreached.wire })
    case .probeAddress(let ip):
      let probe = try await operations.probeAddress(IPv4Address(rawValue: ip))
      try await writer.write(.with { $0.addressProbe = probe.wire })
    case .getGrantorStatus(let group):
      guard let leases = operations.leases else { throw WarrenError(.unimplemented, "node \(node) grants no leases") }
      try await started(writer)
      let status = try await leases.grantorStatus(ofGroup: group)
      try await writer.write(.with { $0.grantorStatus = status.wire })
    case .listUsage:
      let usage = try await operations.usage()
      try await writer.write(.with { $0.usage.usage = usage.map { $0.wire(on: node) } })
    case .listUsageHistory(let query):
      for series in try await operations.usageHistory(UsageQuery(wire: query)) {
        try await writer.write(.with { $0.usageSeries = series.wire(on: node) })
      }
    case .measureDisks(let query):
      let report = try await operations.measureDisks(DiskQuery(wire: query))
      try await writer.write(.with { $0.diskReport = report.wire(on: node) })
    case .listVolumes(let volume):
      for copy in try await operations.listVolumes(volume.dataID.isEmpty ? nil : volume.dataID, withSizes: volume.sizes)
      {
        try await writer.write(.with { $0.volume = copy.wire })
      }
    case .exportVolume(let volume):
      let consistency = try await operations.exportVolume(volume.dataID, exclusive: volume.exclusive) { piece in
        try await writer.write(.with { $0.archive = Data(piece) })
      }
      try await writer.write(.with { $0.exported = consistency.wire })
    case .importVolume(let volume):
      let notes = try await operations.importVolume(VolumeImport(wire: volume), from: Self.source(inputs))
      for note in notes { try await writer.write(.with { $0.note = note }) }
    case .syncFiles(let sync):
      let contents = try await Self.source(inputs)
      let report = try await operations.syncFiles(try FileSync(wire: sync), contents: contents)
      try await writer.write(.with { $0.synced = report.wire })
    case .getSyncBase(let volume):
      guard let base = try await operations.syncBase(of: volume.dataID) else { return }
      try await writer.write(.with { $0.syncBase = base.wire })
    case .setSyncBase(let sync):
      try await operations.setSyncBase(try FileTree(wire: sync.tree), of: sync.dataID)
    case .checksumVolume(let volume):
      let checksum = try await operations.checksum(ofVolume: volume.dataID)
      try await writer.write(.with { $0.checksum = checksum })
    case .deleteVolume(let volume):
      try await operations.deleteVolume(volume.dataID)
    case .trashVolume(let volume):
      try await operations.trashVolume(VolumeCopy(wire: volume.record))
    case .restoreVolume(let volume):
      try await operations.restoreVolume(volume.dataID)
    case .fetchSnapshot(let fetch):
      let unreadable = try await operations.fetchSnapshot(SnapshotFetch(wire: fetch), report: Self.progress(to: writer))
      for file in unreadable.prefix(SnapshotFetch.mostNamedFiles + 1) {
        try await writer.write(.with { $0.note = file })
      }
    case .switchPath(let request):
      let note = try await operations.switchPath(request.dataID, try PathSwitchStep(wire: request.step))
      try await writer.write(.with { $0.note = note })
    case .listTrash(let volume):
      for copy in try await operations.listTrash(withSizes: volume.sizes) {
        try await writer.write(.with { $0.volume = copy.wire })
      }
    case .probeMounts(let query):
      let mounts = try await operations.probeMounts(try MountQuery(wire: query))
      try await writer.write(.with { $0.mounts.mounts = mounts.mapValues(\.wire) })
    case .surveyData(let survey):
      let data = try await operations.surveyData(
        paths: survey.paths, dockerVolumes: survey.withDocker ? survey.dockerVolumes : nil)
      try await write(data, writer)
      guard let tasks = data.tasks else { return }
      try await writer.write(.with { $0.heldTasks.ids = tasks.map(\.rawValue) })
    case nil:
      throw WarrenError(
        .unimplemented,
        "node \(node) cannot do what it was asked for; its version of Warren does not know it; upgrade Warren there")
    }
  }

  private func backups() throws -> any BackupOperations {
    if let backups = operations?.backups { return backups }
    throw WarrenError(.unimplemented, "node \(node) makes no backups; upgrade Warren there")
  }

  private func replicas() throws -> any ReplicaOperations {
    if let replicas = operations?.replicas { return replicas }
    throw WarrenError(.unimplemented, "node \(node) keeps no standbys; upgrade Warren there")
  }

  private static func progress(to writer: Writer) -> FetchReport {
    { done, total in
      try await writer.write(
        .with {
          $0.fetched.doneBytes = done
          $0.fetched.totalBytes = total
        })
    }
  }

  private func started(_ writer: Writer) async throws { try await writer.write(.with { $0.started = true }) }

  private func write(_ images: [NodeImage], _ writer: Writer) async throws {
    for image in images { try await writer.write(.with { $0.image = image.wire(on: node, withDefaults: true) }) }
  }

  private func write(_ data: NodeData, _ writer: Writer) async throws {
    // Write in one batch, because each write wakes the connection's thread and the manager.
    try await writer.write(contentsOf: data.copies.map { copy in .with { $0.volume = copy.wire } })
    for (path, state) in data.paths {
      try await writer.write(.with { $0.path = Warren_V1_PathReport(path, state, data.usage[path]) })
    }
    if let docker = data.docker { try await writer.write(.with { $0.docker = docker.wire }) }
  }

  private static func first(_ inputs: AsyncStream<Inputs>) async throws -> Inputs {
    for await input in inputs { return input }
    throw CancellationError()
  }

  private static func input(_ inputs: Inputs) -> AsyncStream<ExecInput> {
    AsyncStream {
      while let message = try? await inputs.next() {
        if case .exec(let request) = message.input, let input = try? ExecInput(wire: request) { return input }
      }
      return nil
    }
  }

  private static func source(_ inputs: AsyncStream<Inputs>) async throws -> ArchiveSource {
    let pieces = archive(try await first(inputs))
    return { write in for try await piece in pieces { try await write(piece) } }
  }

  private static func archive(_ inputs: Inputs) -> AsyncThrowingStream<[UInt8], any Error> {
    AsyncThrowingStream {
      while let message = try await inputs.next() {
        switch message.input {
        case .archive(let bytes): return Array(bytes)
        case .archiveEnd: return nil
        case .archiveFailure(let error): throw WarrenError(wire: error)
        case .exec, nil: continue
        }
      }
      throw WarrenError(.unavailable, "the archive was cut off; nothing of it was loaded; send it again")
    }
  }
}
