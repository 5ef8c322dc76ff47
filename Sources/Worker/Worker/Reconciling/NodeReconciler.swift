package import ClusterModel

/// Keeps one kind of state on the node, and gives containers their part of it.
///
/// The agent calls `take` with the journal's contents, starts `run`, and calls `restore` and `sweep`. Only then does it
/// call the methods for single containers. The daemon may be killed at any point, so every call must be safe to repeat.
/// Each method does nothing by default.
package protocol NodeReconciler: Sendable {
  /// Takes the journaled state: the journal's contents at the start, then each assignment after it was written there.
  ///
  /// The first call is never complete, because the journal may have been lost. A change arrives before the tasks that
  /// need it are prepared. Later assignments wait for this call, so slow work belongs in `run`.
  func take(_ state: Assignment) async

  /// Does background work until it is cancelled. Running containers must not depend on it: they outlive the daemon.
  func run() async

  /// Adopts the containers that an earlier daemon left running. Repeated until it succeeds.
  /// - Returns: the ids of those that cannot go on. They are killed, and their restart policy decides.
  func restore(_ running: [AdoptedContainer]) async throws -> Set<String>

  /// Prepares what the container needs, and calls `create` once with the request's inputs and its own.
  ///
  /// What is needed only during `create` is undone before this returns or throws. The rest is undone by `release`.
  func prepare(_ request: ContainerRequest, create: CreateContainer) async throws -> CreatedContainer

  /// Follows a container through its life. The container's next step waits for this call.
  func transition(_ container: TaskContainer, to stage: ContainerStage) async throws

  /// Undoes `prepare` after the container is gone. Repeated until it succeeds.
  ///
  /// Also called when `prepare` failed, was never reached, or ran in an earlier daemon.
  func release(_ containerID: String) async throws

  /// Removes what belongs to no wanted container.
  /// - Parameter wanted: call it after listing what exists, so that what is made meanwhile is not taken for a leftover.
  func sweep(_ wanted: @Sendable () async -> WantedContainers) async throws

  /// The login for an image's registry, if it keeps one.
  func login(for image: String) async -> RegistryLogin?

  /// Adds what the managers need to know about this node.
  func describe(_ node: NodeDescription) async -> NodeDescription

  /// The machine is shutting down, and its containers have stopped. The network is still up.
  func shutDown() async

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
  package func shutDown() async {}
  package func leave() async {}
}
