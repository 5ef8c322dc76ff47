package import ClusterModel
import FoundationEssentials
import LogFiles
import OCI
import SwiftProtobuf

extension Containers {
  /// A container whose containerd record and files exist, but which has no process yet.
  package struct Prepared: Sendable {
    package let id: String
    let rootfs: [Containerd_Types_Mount]
    let output: String
    let hasTerminal: Bool
  }

  /// Checks that the sources of bind mounts exist. The check can hang on an unreachable file server. Call it before
  /// `prepare`, because at that stage a delay does not block other tasks.
  /// - Throws: `WarrenError(.failedPrecondition)` naming the source that is missing or does not respond.
  package func checkMounts(_ spec: ContainerSpec) async throws {
    for mount in spec.mounts where mount.kind == .bind {
      guard let isThere = try await NodePath.exists(mount.source, clock: .continuous) else {
        throw WarrenError(
          .failedPrecondition,
          "the file system of \(mount.source), which is to be mounted at \(mount.target), does not answer; check its server, or unmount it"
        )
      }
      guard isThere else {
        throw WarrenError(
          .failedPrecondition, "there is no \(mount.source) on this node to mount at \(mount.target); create it first")
      }
    }
  }

  package func create(_ recipe: ContainerRecipe) async throws {
    try await createTask(try await prepare(recipe))
  }

  /// Prepares the container's files and creates its record in containerd. The network namespace and the mounted files
  /// need not exist yet, so the caller can create them concurrently.
  ///
  /// - Throws: `WarrenError(.alreadyExists)` when there is a container or a leftover of that name: delete it first.
  package func prepare(_ recipe: ContainerRecipe) async throws -> Prepared {
    let stopSignal = try stopSignal(recipe)
    let mounts = try await writableLayer(recipe)
    do {
      return try await record(recipe, on: mounts, stopSignal: stopSignal)
    } catch {
      try? await deleteSnapshot(recipe.id)
      throw error
    }
  }

  private func record(_ recipe: ContainerRecipe, on mounts: [Containerd_Types_Mount], stopSignal: Signal) async throws
    -> Prepared
  {
    let files = LayeredFiles(mounts)
    var facts = NodeFacts.probe(socketPath: client.socketPath)
    facts.appArmorProfile = await appArmor.ensureLoaded(logger: logger)
    try facts.findDevices(recipe.spec.devices)
    let options = recipe.spec.options
    if options.isPrivileged { facts.allDevices = NodeFacts.allDevices() }
    let users = ImageUsers(passwd: files.text("/etc/passwd"), group: files.text("/etc/group"))
    let spec = try SpecBuilder(recipe: recipe, facts: facts, users: users, cgroupRoot: client.namespace).build()
    for path in recipe.filesOfUser {
      try FileManager.default.setAttributes([.ownerAccountID: UInt(spec.process.user.uid)], ofItemAtPath: path)
    }
    try await record(recipe, spec: spec, stopSignal: stopSignal)
    let limits = logLimits(of: recipe)
    let output = LogDriver.uri(
      program: configuration.logDriver, directory: recipe.logDirectory, limits: limits,
      forwarding: recipe.logForwarding)
    return Prepared(id: recipe.id, rootfs: mounts, output: output, hasTerminal: options.needsTerminal)
  }

  func logLimits(of recipe: ContainerRecipe) -> LogLimits {
    let options = recipe.spec.options
    var limits = configuration.logLimits
    if options.logMaxBytes > 0 { limits.bytesPerFile = Int(options.logMaxBytes) }
    if options.logMaxFiles > 0 { limits.files = options.logMaxFiles }
    return limits
  }

  /// Makes the container's first process, which then waits for `start`.
  /// - Parameter fifos: pipes that take the place of the log driver.
  func createTask(_ container: Prepared, fifos: ExecFIFOs? = nil) async throws {
    try await client.making(
      "create the container \(container.id)", timeout: .seconds(120), client.tasks.create
    ) {
      $0.containerID = container.id
      $0.rootfs = container.rootfs
      $0.stdin = fifos?.stdin ?? ""
      $0.stdout = fifos?.stdout ?? container.output
      $0.stderr = fifos?.stderr ?? container.output
      $0.terminal = container.hasTerminal
    }
  }

  private func stopSignal(_ recipe: ContainerRecipe) throws(WarrenError) -> Signal {
    if !recipe.spec.stopSignal.isEmpty { return try Signal(recipe.spec.stopSignal) }
    return try recipe.image.config.stopSignal.map { text throws(WarrenError) in try Signal(text) } ?? .terminate
  }

  func prepareSnapshot(
    _ recipe: ContainerRecipe, named name: String? = nil, label: String = containerLabel
  ) async throws -> [Containerd_Types_Mount] {
    // No timeout: without overlayfs, containerd copies the whole image.
    try await client.whileAnswering(first: .seconds(30)) {
      try await client.making(
        "prepare the files of the container \(recipe.id)", timeout: nil, client.snapshots.prepare
      ) {
        $0.snapshotter = recipe.image.snapshotter
        $0.key = name ?? recipe.id
        $0.parent = recipe.image.chainID
        $0.labels = recipe.labels
        $0.labels[label] = recipe.id
        $0.labels[Self.rootLabel] = "true"
      }.mounts
    }
  }

  private func record(_ recipe: ContainerRecipe, spec: RuntimeSpec, stopSignal: Signal) async throws {
    let encoded = try JSONEncoder().encode(spec)
    var runcOptions = Containerd_Runc_V1_Options()
    runcOptions.binaryName = configuration.runtimeBinary ?? ""
    let container = try Containerd_Services_Containers_V1_Container.with {
      $0.id = recipe.id
      $0.image = recipe.image.reference
      $0.labels = recipe.labels
      $0.labels[Self.containerLabel] = recipe.id
      $0.labels[Self.stopSignalLabel] = stopSignal.description
      $0.snapshotter = recipe.image.snapshotter
      $0.snapshotKey = recipe.keptFiles ?? recipe.id
      $0.runtime.name = configuration.runtime
      $0.runtime.options = .with {
        $0.typeURL = Containerd_Runc_V1_Options.protoMessageName
      }
      $0.runtime.options.value = try runcOptions.serializedData()
      if !recipe.memo.isEmpty {
        $0.extensions[Self.memoKey] = .with {
          $0.typeURL = Self.memoKey
          $0.value = Data(recipe.memo)
        }
      }
      $0.spec = .with {
        $0.typeURL = SpecType.container
        $0.value = encoded
      }
    }
    try await client.making("record the container \(recipe.id)", client.containers.create) { $0.container = container }
  }
}

/// The type URLs that containerd expects for JSON documents in a protobuf `Any`.
enum SpecType {
  static let container = "types.containerd.io/opencontainers/runtime-spec/1/Spec"
  static let process = "types.containerd.io/opencontainers/runtime-spec/1/Process"
}
