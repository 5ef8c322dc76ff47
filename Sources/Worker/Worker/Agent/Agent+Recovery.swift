import ClusterModel
import Logging

extension Agent {
  /// Reconciles the journal with the engine at startup: adopts the running containers, even those missing from the
  /// journal, removes leftovers, and starts a supervisor for each task.
  func recover(_ births: AsyncStream<TaskSupervisor>.Continuation) async throws {
    let journaled = try await journal.load()
    let found = try await patiently { try await self.runtime.containers() }
    var records = Self.complete(journaled, by: found)
    for record in records where !journaled.contains(record) {
      logger.notice(
        "task.found",
        metadata: ["task": "\(record.task.id)", "name": "\(record.task.displayName)", "attempt": "\(record.attempt)"])
      try await journal.save(record)
    }
    for index in records.indices { await pinLoadedImage(of: &records[index]) }
    let states = Dictionary(found.map { ($0.id, $0.state) }, uniquingKeysWith: { first, _ in first })
    let alive = records.filter { !$0.status.state.isTerminal && states[$0.containerID] != nil }
    let running = alive.compactMap { record -> AdoptedContainer? in
      guard case .running? = states[record.containerID] else { return nil }
      var container = record.container
      container.task.status = record.status
      return AdoptedContainer(container: container, isServing: Self.isServing(record))
    }
    try await patiently { try await self.lifecycle.restore(running) }
    let wanted = WantedContainers(
      containers: Set(alive.map(\.containerID)), tasks: Set(records.map(\.task.id)),
      inherited: Set(records.compactMap(\.task.inheritsFilesOf)))
    try await patiently { try await self.lifecycle.sweep { wanted } }
    if running.isEmpty { booting = Set(records.map(\.task.id)) }
    for record in records {
      watch(record, found: states[record.containerID], births)
    }
    logger.info("worker.recovered", metadata: ["tasks": "\(records.count)", "containers": "\(found.count)"])
  }

  /// Stores the digest of a task's locally loaded image, if the Warren version that started the task did not store it.
  private func pinLoadedImage(of record: inout TaskRecord) async {
    let status = record.status
    guard status.imageDigest.isEmpty, !status.state.isTerminal, record.startedIn != nil || record.attempt > 0,
      let digest = try? await runtime.loadedDigest(of: record.task.spec.container.image)
    else { return }
    record.status.imageDigest = digest
    record.status.isImageLoaded = true
    // Ignore errors, so that the node starts on a full disk. The digest is then saved with the task's next change.
    try? await journal.save(record)
  }

  /// Whether published ports should be routed to the task's container. If the journal has no health status for the
  /// task, the task serves only if it has no readiness check.
  private static func isServing(_ record: TaskRecord) -> Bool {
    let status = record.status
    return status.state != .stopping && !status.isStandby
      && status.health?.isReady ?? (record.task.readinessCheck == nil)
  }

  /// Returns the journal's records, updated from the containers in `found`. A container can be newer than its record if
  /// the journal was lost or restored from an old copy. Each container stores a description of its task, so the update
  /// needs no manager and restarts nothing.
  static func complete(_ journaled: [TaskRecord], by found: [RuntimeContainer]) -> [TaskRecord] {
    var records = journaled.indexed(by: \.task.id)
    for container in found {
      guard let origin = container.origin else { continue }
      if let known = records[origin.task.id], known.attempt >= origin.attempt || known.status.state.isTerminal {
        continue
      }
      var record = TaskRecord(found: container, of: origin)
      if let known = records[origin.task.id] {
        record.restarts = known.restarts
        record.task.desiredState = max(record.task.desiredState, known.task.desiredState)
      }
      records[origin.task.id] = record
    }
    return records.values.sorted(on: \.task.id)
  }

  /// Removes leftover containers periodically and whenever the engine reconnects. A removal may have been interrupted,
  /// or another program may have killed or created containers. Also removes unused images if the disk is nearly full.
  func keepClean() async {
    let signal = ChangeSignal()
    await withDiscardingTaskGroup { group in
      group.addTask { for await _ in self.runtime.reconnections() { signal.send() } }
      if let interval = configuration.sweepInterval {
        group.addTask { while (try? await self.clock.sleep(for: interval)) != nil { signal.send() } }
      }
      if let interval = configuration.diskInterval {
        group.addTask { while (try? await self.clock.sleep(for: interval)) != nil { await self.collectImages() } }
      }
      for await _ in signal.stream { await sweep() }
      group.cancelAll()
    }
  }

  private func collectImages() async {
    do {
      let pressure = try await runtime.collectImages { await self.neededImages }
      if !pressure.isEmpty, diskPressure.isEmpty {
        logger.warning("disk.pressure", metadata: ["reason": "\(pressure)"])
      }
      diskPressure = pressure
      await tellNode()
    } catch {
      logger.debug("image.collection-failed", metadata: ["error": "\(error)"])
    }
  }

  private func sweep() async {
    do { try await lifecycle.sweep { await self.wanted } } catch {
      if !Task.isCancelled { logger.warning("worker.sweep-failed", metadata: ["error": "\(error)"]) }
    }
  }

  private var wanted: WantedContainers {
    WantedContainers(
      containers: Set(supervisors.values.compactMap(\.container)), tasks: Set(supervisors.keys),
      inherited: Set(tasks.compactMap(\.inheritsFilesOf)))
  }
}
