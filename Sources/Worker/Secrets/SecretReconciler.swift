package import ClusterModel
package import Logging
import OCI

/// Gives containers their secrets, configs and registry logins.
package actor SecretReconciler: NodeReconciler {
  private let files: SecretFiles
  private let logger: Logger
  private var desired: [SecretValue.ID: NodeSecret] = [:]
  private var waiters: [UInt64: AsyncStream<Void>.Continuation] = [:]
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
    for waiter in waiters.values { waiter.yield() }
  }

  /// Waits until the node has all of the container's secrets.
  package nonisolated func prepare(
    _ request: ContainerRequest, create: CreateContainer
  ) async throws -> CreatedContainer {
    let spec = request.container.task.spec.container
    let values = try await values(for: request.container.task, progress: request.progress)
    var inputs = request.inputs
    inputs.login = await login(for: spec.image)
    inputs.env += spec.secretEnv.map { "\($0.target)=\(String(decoding: values[$0.valueID] ?? [], as: UTF8.self))" }
    let contents = (spec.secrets + spec.configs).map { ($0, values[$0.valueID] ?? []) }
    return try await files.withMounts(contents, for: request.container.id) {
      inputs.mounts += $0
      return try await create(inputs)
    }
  }

  private func values(for task: ClusterTask, progress: @Sendable (String) -> Void) async throws -> [SecretValue.ID: [UInt8]] {
    let references = task.spec.container.secretReferences
    let (changes, waiter) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    lastWaiter += 1
    let number = lastWaiter
    waiters[number] = waiter
    defer { waiters[number] = nil }
    waiter.yield()
    var told = ""
    for await _ in changes {
      guard let (use, missing) = references.first(where: { desired[$0.reference.valueID]?.data == nil }) else {
        if !told.isEmpty { progress("") }
        return references.reduce(into: [:]) { $0[$1.reference.valueID] = desired[$1.reference.valueID]?.data }
      }
      let why = desired[missing.valueID] == nil ? "this node has no copy of it" : "it is --no-offline, so this node keeps no copy on disk"
      let reason = "waiting for a manager to send \(use.kind.noun) \(missing.name); \(why)"
      guard reason != told else { continue }
      told = reason
      logger.warning("task.waiting", metadata: ["task": "\(task.id)", "name": "\(task.displayName)", "reason": "\(reason)"])
      progress(reason)
    }
    throw CancellationError()
  }

  private func login(for image: String) -> RegistryLogin? {
    guard let registry = (try? ImageReference(image))?.loginName else { return nil }
    return desired.values.first { $0.kind == .registry && $0.name == registry }?.login
  }
}
