package import ClusterModel
package import Logging
import OCI

/// Provides the secrets, configs and registry logins that containers need, and the credentials that volumes need.
package actor SecretReconciler: NodeReconciler {
  private struct Need {
    let id: SecretValue.ID
    let description: String
  }

  private let files: SecretFiles
  private let logger: Logger
  private var desired: [SecretValue.ID: NodeSecret] = [:]
  private var waiters: [UInt64: ChangeSignal] = [:]
  private var lastWaiter: UInt64 = 0

  /// - Parameter directory: where a container's secrets are mounted while it is created. No other node may use it.
  package init(directory: String, logger: Logger) {
    files = SecretFiles(directory: directory)
    self.logger = logger
    files.removeLeftovers()
  }

  package func take(_ state: Assignment) async {
    guard state.isComplete || !state.secrets.isEmpty else { return }
    if state.isComplete { desired = [:] }
    for id in state.secrets.removed { desired[id] = nil }
    for secret in state.secrets.updated { desired[secret.id] = secret }
    for waiter in waiters.values { waiter.send() }
  }

  /// Waits until the node has all of the container's secrets.
  package nonisolated func prepare(
    _ request: ContainerRequest, create: CreateContainer
  ) async throws -> CreatedContainer {
    let spec = request.container.task.spec.container
    let values = try await values(for: request.container.task, progress: request.progress)
    var inputs = request.inputs
    inputs.login = await login(for: spec.image)
    for binding in request.container.task.sealedVolumes {
      inputs.volumeOptions[binding.volumeID] = values[binding.credentialsID].map(VolumeOptions.init(encoded:))
    }
    inputs.env += spec.secretEnv.map { "\($0.target)=\(String(decoding: values[$0.valueID] ?? [], as: UTF8.self))" }
    let contents = (spec.secrets + spec.configs).map { ($0, values[$0.valueID] ?? []) }
    return try await files.withMounts(contents, for: request.container.id) { mounts in
      inputs.mounts += mounts
      inputs.filesOfUser += zip(spec.secrets + spec.configs, mounts).filter(\.0.isOwnedByUser).map(\.1.source)
      return try await create(inputs)
    }
  }

  func waitForSecrets(of task: ClusterTask) async throws { _ = try await values(for: task) { _ in } }

  private func values(for task: ClusterTask, progress: @Sendable (String) -> Void) async throws -> [SecretValue.ID:
    [UInt8]]
  {
    let needs =
      task.spec.container.secretReferences.map {
        Need(id: $0.reference.valueID, description: "\($0.use.kind.noun) \($0.reference.name)")
      } + task.sealedVolumes.map { Need(id: $0.credentialsID, description: "the credentials of volume \($0.name)") }
    let waiter = ChangeSignal()
    lastWaiter += 1
    let number = lastWaiter
    waiters[number] = waiter
    defer { waiters[number] = nil }
    waiter.send()
    var told = ""
    for await _ in waiter.stream {
      guard let missing = needs.first(where: { desired[$0.id]?.data == nil }) else {
        if !told.isEmpty { progress("") }
        return needs.reduce(into: [:]) { $0[$1.id] = desired[$1.id]?.data }
      }
      let why =
        desired[missing.id] == nil
        ? "this node has no copy of it" : "it is --no-offline, so this node keeps no copy on disk"
      let reason = "waiting for a manager to send \(missing.description); \(why)"
      guard reason != told else { continue }
      told = reason
      logger.warning(
        "task.waiting", metadata: ["task": "\(task.id)", "name": "\(task.displayName)", "reason": "\(reason)"])
      progress(reason)
    }
    throw CancellationError()
  }

  package func login(for image: String) async -> RegistryLogin? {
    guard let registry = (try? ImageReference(image))?.loginName else { return nil }
    return desired.values.first { $0.kind == .registry && $0.name == registry }?.login
  }
}
