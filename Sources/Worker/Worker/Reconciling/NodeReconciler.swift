package import ClusterModel

/// Maintains one kind of state on the node, such as secrets or volumes, and prepares that state for each container.
///
/// At startup the agent calls `take` with the journal's contents, starts `run`, and calls `restore` and `sweep`. Only
/// then does it call the methods for single containers. The daemon may be killed at any point, so every call must be
/// idempotent. Each method does nothing by default.
package protocol NodeReconciler: Sendable {
  /// Receives the desired state: the journal's contents at startup, then each assignment after it is journaled.
  ///
  /// The first state is never marked complete, because the journal may have been lost. A change arrives before the
  /// tasks that need it are prepared. Later assignments wait for this call, so slow work belongs in `run`.
  func take(_ state: Assignment) async

  /// Does background work until it is cancelled. Running containers must not depend on it: they outlive the daemon.
  func run() async

  /// Adopts the containers that an earlier daemon left running. The agent retries this until it succeeds.
  /// - Returns: the ids of the containers that cannot keep running. They are killed, and their restart policy applies.
  func restore(_ running: [AdoptedContainer]) async throws -> Set<String>

  /// Prepares the container's resources, adds them to the request's inputs, and calls `create` once with the result.
  ///
  /// Resources that are needed only during `create` must be freed before this returns or throws. `release` frees the
  /// rest.
  func prepare(_ request: ContainerRequest, create: CreateContainer) async throws -> CreatedContainer

  /// Called when a container enters a new stage. The container's next step waits until this call returns.
  func transition(_ container: TaskContainer, to stage: ContainerStage) async throws

  /// Undoes `prepare` after the container is gone. Repeated until it succeeds.
  ///
  /// Also called when `prepare` failed, was never reached, or ran in an earlier daemon.
  func release(_ containerID: String) async throws

  /// Removes state that belongs to no wanted container.
  /// - Parameter wanted: returns the containers to keep. Call it after listing the existing state, so that state
  ///   created meanwhile is not mistaken for a leftover.
  func sweep(_ wanted: @Sendable () async -> WantedContainers) async throws

  /// Returns the login for an image's registry, if this reconciler has one.
  func login(for image: String) async -> RegistryLogin?

  /// Adds this reconciler's facts to the node description that is reported to the managers.
  func describe(_ node: NodeDescription) async -> NodeDescription

  /// Called before the daemon stops in order, while the machine and its containers go on.
  func expectStop() async

  /// Called when the machine begins to shut down, before its containers stop.
  func expectShutdown() async

  /// Called when the machine is shutting down, after its containers have stopped. The network is still up.
  /// - Parameter isIdle: asks the runtime whether no container runs. One may have failed to stop.
  func shutDown(isIdle: @escaping @Sendable () async -> Bool) async

  /// Cleans up a node that has left the cluster, after its last container is gone.
  func leave() async
}

/// Runs the rest of the reconcilers, and then the runtime.
package typealias CreateContainer = (ContainerInputs) async throws -> CreatedContainer

extension NodeReconciler {
  package func take(_ state: Assignment) async {}
  package func run() async {}
  package func restore(_ running: [AdoptedContainer]) async throws -> Set<String> { [] }
  package func prepare(_ request: ContainerRequest, create: CreateContainer) async throws -> CreatedContainer {
    try await create(request.inputs)
  }
  package func transition(_ container: TaskContainer, to stage: ContainerStage) async throws {}
  package func release(_ containerID: String) async throws {}
  package func sweep(_ wanted: @Sendable () async -> WantedContainers) async throws {}
  package func describe(_ node: NodeDescription) async -> NodeDescription { node }
  package func login(for image: String) async -> RegistryLogin? { nil }
  package func expectStop() async {}
  package func expectShutdown() async {}
  package func shutDown(isIdle: @escaping @Sendable () async -> Bool) async {}
  package func leave() async {}
}
