import ClusterModel
import Containerd
import DockerAPI
import Foundation
import HostNetwork
import Logging
import Subprocess
import TestKit
import Testing
import Worker
import WorkerTestKit

/// A node with a worker on a containerd and a network of its own. The worker can be dropped and made anew, as by a
/// restart of Warren.
struct WorkerNode: Sendable {
  /// What another process needs to find this node.
  struct Place: Sendable, Codable {
    var containerd: TemporaryContainerd.Place
    var number: Int
  }

  let box: TemporaryContainerd
  let number: Int
  let logger: Logger
  let manager = FakeManager()
  var place: Place { Place(containerd: box.place, number: number) }
  var bridge: String { "wtw\(number)" }
  var subnet: String { "10.253.\(number).0/24" }
  var dataDirectory: String { "\(box.directory)/data" }

  /// - Parameter number: unique to the test, and decides its bridge and subnet.
  static func with(_ number: Int, _ body: @Sendable (WorkerNode) async throws -> Void) async throws {
    try await TemporaryContainerd.with { box in
      let node = WorkerNode(box: box, number: number, logger: TemporaryContainerd.silence)
      let outcome: Result<Void, any Error>
      do {
        _ = try await box.busybox(command: ["/bin/sh", "-c", "echo up; exec sleep 1000"])
        outcome = .success(try await body(node))
      } catch { outcome = .failure(error) }
      for container in (try? await box.containers.list()) ?? [] { _ = try? await box.containers.delete(container.id) }
      try await node.network().remove()
      try outcome.get()
      #expect(await node.manager.violations.isEmpty)
    }
  }

  /// The same node for another worker, perhaps in another process.
  static func join(_ place: Place, logger: Logger, _ body: @Sendable (WorkerNode) async throws -> Void) async throws {
    try await TemporaryContainerd.join(place.containerd, logger: logger) { box in
      try await body(WorkerNode(box: box, number: place.number, logger: logger))
    }
  }

  func network() throws -> NodeNetwork {
    NodeNetwork(
      configuration: NetworkConfiguration(
        bridge: bridge, subnet: try IPv4Subnet(subnet), stateDirectory: "\(box.directory)/network"), logger: logger)
  }

  /// Runs a worker for the duration of `body`, and then drops it without a clean stop.
  /// - Parameter sweepInterval: nil makes the worker look for leftovers only when it connects to containerd.
  func life<R>(
    clock: any Clock<Duration> = .continuous, sweepInterval: Duration? = nil,
    _ body: (WorkerOperations) async throws -> R
  ) async throws -> R {
    await manager.workerRestarted()
    let runtime = try runtime()
    let volumes = volumes()
    let copies = DataCopier(volumes: volumes, containers: box.containers, now: { Self.now() }, logger: logger)
    try FileManager.default.createDirectory(atPath: dataDirectory, withIntermediateDirectories: true)
    var configuration = Agent.Configuration(
      node: ClusterNode(id: "n1", roles: [.worker], description: NodeDescription(hostname: "n1")))
    configuration.sweepInterval = sweepInterval
    configuration.diskInterval = nil
    // Tests that move the clock are about the sweep, so turn off the periodic checks of containerd.
    if sweepInterval != nil { configuration.engineLooks = nil }
    let journal = try Journal(path: journalPath)
    // The next worker may be another process, which an open journal would lock out.
    defer { journal.close() }
    let agent = Agent(
      configuration: configuration, runtime: runtime,
      reconcilers: try reconcilers(volumes: volumes, copies: copies, hasUpkeep: sweepInterval == nil), session: manager,
      journal: journal, clock: clock, now: { Self.now() }, logger: logger)
    let work = Task { try await agent.run() }
    let result: Result<R, any Error>
    let operations = WorkerOperations(
      agent: agent, runtime: runtime, volumes: volumes, copies: copies, cluster: nil, now: { .epoch })
    do { result = .success(try await body(operations)) } catch { result = .failure(error) }
    work.cancel()
    _ = await work.result
    return try result.get()
  }

  func volumes() -> VolumeReconciler {
    VolumeReconciler(
      directory: "\(dataDirectory)/volumes", runDirectory: "\(box.directory)/mounts",
      checkBinds: { try await box.containers.checkMounts($0) })
  }

  func reconcilers(
    volumes: VolumeReconciler? = nil, copies: DataCopier? = nil, parallelCreations: Int = 8, hasUpkeep: Bool = true
  ) throws -> ReconcilerList {
    var configuration = NetworkReconciler.Configuration(node: "n1", filesDirectory: "\(dataDirectory)/tasks")
    if !hasUpkeep {
      configuration.namesInterval = nil
      configuration.firewallInterval = nil
    }
    let catalog = CatalogReconciler(
      socket: KeptSocket(directory: "\(box.directory)/docker"),
      routes: DockerRoutes(cluster: "c1", node: "n1", version: "test"), logDirectory: { _ in "" },
      now: { Self.now() }, logger: logger)
    return ReconcilerList(
      secrets: SecretReconciler(directory: "\(box.directory)/secrets", logger: logger),
      images: ImageReconciler(runtime: try runtime()), volumes: volumes ?? self.volumes(), copies: copies,
      catalog: catalog,
      network: NetworkReconciler(configuration, network: try network(), cluster: nil, logger: logger),
      parallelCreations: parallelCreations)
  }

  func runtime() throws -> ContainerdRuntime {
    let configuration = ContainerdRuntime.Configuration(cluster: "c1", node: "n1", dataDirectory: dataDirectory)
    return ContainerdRuntime(
      configuration: configuration, client: box.client, containers: box.containers, images: box.images,
      network: try network(), logger: logger)
  }

  var journalPath: String { "\(dataDirectory)/worker.sqlite" }

  func loseJournal() {
    for suffix in ["", "-wal", "-shm"] { try? FileManager.default.removeItem(atPath: journalPath + suffix) }
  }

  private static func now() -> Timestamp {
    Timestamp(nanosecondsSinceEpoch: Int64(Date().timeIntervalSince1970 * 1_000_000) * 1000)
  }

  func task(_ id: TaskID, slot: Int = 1, _ change: (inout TaskSpec) -> Void = { _ in }) -> ClusterTask {
    var spec = TaskSpec(container: ContainerSpec(image: "busybox:test"))
    spec.container.stopSignal = "SIGKILL"
    spec.restart.delay = .milliseconds(100)
    change(&spec)
    var task = ClusterTask(id: id, serviceID: "s", serviceName: "web", slot: slot, revision: 1, spec: spec)
    task.nodeID = "n1"
    task.status = TaskStatus(state: .assigned)
    return task
  }

  /// Waits until the manager was told that the task is in `state`.
  @discardableResult
  func told(_ state: TaskState, attempt: Int? = nil, of id: TaskID) async throws -> TaskStatus {
    do {
      try await eventually("\(id) is \(state)") {
        guard let status = await manager.status(id) else { return false }
        return status.state == state && (attempt == nil || status.attempt == attempt)
      }
    } catch {
      throw NeverHappened(what: "\(error); it is \(String(describing: await manager.status(id)))")
    }
    return await manager.status(id) ?? TaskStatus()
  }

  struct NeverHappened: Error { var what: String }

  /// Everything on the node that exists because of a task, in the order of names.
  func inventory() async throws -> [String] {
    var result = try await box.containers.list().map { "container \($0.id)" }
    result += try network().list().map { "network \($0)" }
    for folder in ["logs", "tasks"] { result += Self.names(in: "\(dataDirectory)/\(folder)").map { "\(folder) \($0)" } }
    return result.sorted()
  }

  /// The node's other state: links, rules, mounts, leases, and cgroups without a container. Random names are left out.
  func surroundings() async throws -> [String] {
    let links = Self.names(in: "/sys/class/net/\(bridge)/brif").count
    let leases = try await box.client.leaseCount()
    let mounts = KernelFile.text("/proc/self/mounts").split(separator: "\n")
      .compactMap { $0.split(separator: " ").dropFirst().first }.filter {
        $0.hasPrefix(box.directory) || $0.hasPrefix("/run/netns/\(bridge)-")
      }
    let rules = try await shell("nft -s list table ip \(bridge) | grep dnat | grep -v 'ct status'")
    let strays = box.containers.cgroups().subtracting(try await box.containers.list().map(\.id))
    return ["links \(links)", "leases \(leases)", "rules \(rules)"] + mounts.map { "mount \($0)" }.sorted()
      + strays.map { "cgroup \($0)" }.sorted()
  }

  private static func names(in folder: String) -> [String] {
    (try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []
  }

  func nothingLeft() async throws {
    let nothing = ["links 0", "leases 0", "rules "]
    do {
      try await eventually("nothing is left") {
        guard let (inventory, surroundings) = try? await (inventory(), surroundings()) else { return false }
        return inventory.isEmpty && surroundings == nothing
      }
    } catch {
      throw NeverHappened(what: "\(error): \(try await inventory()) \(try await surroundings())")
    }
  }

  func shell(_ command: String) async throws -> String {
    let result = try await run(
      .name("sh"), arguments: ["-c", command], output: .string(limit: 1 << 20), error: .discarded)
    return result.standardOutput.trimmingCharacters(in: .whitespacesAndNewlines)
  }
}

extension WorkerOperations {
  /// What a command in the task prints.
  func output(of command: [String], in task: TaskID) async throws -> String {
    var bytes: [UInt8] = []
    for try await output in try await exec(
      in: task, ExecCommand(arguments: command), input: AsyncStream { $0.finish() })
    {
      if case .stdout(let more) = output { bytes += more }
    }
    return String(decoding: bytes, as: UTF8.self)
  }

  func log(of task: TaskID) async throws -> [String] {
    var lines: [String] = []
    for try await batch in try await logs(of: task, LogQuery()) {
      lines += batch.map { String(decoding: $0.bytes, as: UTF8.self) }
    }
    return lines
  }
}
