package import ClusterModel
import GRPCCore
import Logging
import NIOConcurrencyHelpers
import OCI
import SwiftProtobuf

/// The containers of one containerd namespace.
///
/// All state is kept in containerd, partly in labels. So every method also works on containers that were created before
/// the daemon restarted.
package struct Containers: Sendable {
  let client: ContainerdClient
  let configuration: ContainerConfiguration
  let logger: Logger
  let appArmor = AppArmor()
  package let freezer: ContainerFreezer
  /// Warren's own commands that have not ended, as `CONTAINER/NAME`.
  let ownCommands = NIOLockedValueBox<Set<String>>([])

  /// The snapshot label that holds the container's id, so the snapshot can be found after the container is gone.
  static let containerLabel = "warren.container"
  static let stopSignalLabel = "warren.stop-signal"
  /// The name of the containerd extension that stores `ContainerRecipe.memo`. containerd does not interpret the data.
  static let memoKey = "warren.memo"
  /// The snapshotters that images may be unpacked with (see `PreparedImage.snapshotter`).
  static let snapshotters = ["overlayfs", "native"]
  /// Protects a snapshot from containerd's garbage collection until it belongs to a container.
  static let rootLabel = "containerd.io/gc.root"

  package init(client: ContainerdClient, configuration: ContainerConfiguration) {
    self.client = client
    self.configuration = configuration
    logger = client.logger
    freezer = ContainerFreezer(cgroups: ContainerCgroups(namespace: client.namespace), clock: .continuous)
  }

  /// Lists all containers, including partly created or partly removed ones.
  package func list() async throws -> [ContainerInfo] {
    do { return try await listOnce() } catch let error as WarrenError where error.code == .unavailable {
      // A restart of containerd breaks only the calls that are under way. The next call waits for the socket.
      return try await listOnce()
    }
  }

  private func listOnce() async throws -> [ContainerInfo] {
    async let containers = client.containerRecords()
    async let tasks = client.unary("list the tasks", client.tasks.list).tasks
    async let snapshots = snapshots(labelled: Self.containerLabel)
    return try await ContainerInfo.merge(containers: containers, tasks: tasks, snapshots: snapshots)
  }

  /// Starts the first process of a created container.
  ///
  /// - Returns: the process's pid on the node.
  /// - Throws: `WarrenError` with the runtime's message, for example when there is no such program in the image.
  package func start(_ id: String) async throws -> Int {
    let response = try await freezer.whileThawed(id) {
      try await client.unary("start the container \(id)", client.tasks.start) { $0.containerID = id }
    }
    return Int(response.pid)
  }

  /// Sends the stop signal. If the container is still running after `grace`, sends SIGKILL to all its processes.
  ///
  /// - Parameter signal: nil for the container's configured stop signal.
  /// - Returns: the container's exit; nil when there was nothing to stop.
  package func stop(_ id: String, signal: Signal? = nil, grace: Duration) async throws -> ExitStatus? {
    guard try await process(id) != nil else { return nil }
    let chosen = if let signal { signal } else { try await stopSignal(id) }
    try await kill(id, chosen)
    if let exit = try await wait(id, grace: grace) { return exit }
    logger.info("container.stop.grace-over", metadata: ["container": "\(id)", "signal": "\(chosen)"])
    try await kill(id, .kill, all: true)
    return try await wait(id)
  }

  /// Sends a signal; nothing happens when no process is left.
  package func kill(_ id: String, _ signal: Signal, all: Bool = false) async throws {
    try await freezer.whileThawed(id) { try await send(signal, to: id, all: all) }
  }

  private func send(_ signal: Signal, to id: String, all: Bool) async throws {
    do {
      try await client.unary("send \(signal) to the container \(id)", client.tasks.kill) {
        $0.containerID = id
        $0.signal = UInt32(signal.number)
        $0.all = all
      }
    } catch let error as WarrenError where error.code == .notFound || error.code == .failedPrecondition {
      return
    }
  }

  /// The container's first process; nil when there is none.
  func process(_ id: String) async throws -> Containerd_V1_Types_Process? {
    try await unlessMissing {
      try await client.unary("inspect the container \(id)", client.tasks.get) { $0.containerID = id }.process
    }
  }

  func record(_ id: String) async throws -> Containerd_Services_Containers_V1_Container {
    try await client.unary("read the container \(id)", client.containers.get) { $0.id = id }.container
  }

  private func stopSignal(_ id: String) async throws -> Signal {
    let label = try await unlessMissing { try await record(id).labels[Self.stopSignalLabel] } ?? nil
    return label.flatMap { try? Signal($0) } ?? .terminate
  }

  /// The snapshots that carry `label`. Image layers never have Warren's labels.
  func snapshots(labelled label: String) async throws -> [Containerd_Services_Snapshots_V1_Info] {
    var result: [Containerd_Services_Snapshots_V1_Info] = []
    for snapshotter in Self.snapshotters {
      do {
        result += try await client.call("list the snapshots") { metadata, options in
          let request = Containerd_Services_Snapshots_V1_ListSnapshotsRequest.with { $0.snapshotter = snapshotter }
          return try await client.snapshots.list(request, metadata: metadata, options: options) { response in
            var ours: [Containerd_Services_Snapshots_V1_Info] = []
            for try await message in response.messages { ours += message.info.filter { $0.labels[label] != nil } }
            return ours
          }
        }
      } catch let error as WarrenError where error.code == .invalidArgument || error.code == .notFound {
        // This containerd has no such snapshotter.
        continue
      }
    }
    return result
  }
}

extension ContainerdClient {
  /// Streams the records one by one, because together they may exceed the size limit of a message.
  func containerRecords() async throws -> [Containerd_Services_Containers_V1_Container] {
    try await call("list the containers") { metadata, options in
      try await self.containers.listStream(.init(), metadata: metadata, options: options) { response in
        var containers: [Containerd_Services_Containers_V1_Container] = []
        for try await message in response.messages { containers.append(message.container) }
        return containers
      }
    }
  }
}
