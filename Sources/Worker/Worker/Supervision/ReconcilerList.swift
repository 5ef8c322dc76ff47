package import ClusterModel

/// The reconcilers of a node. They set up in the order of the list, and tear down in reverse order.
///
/// Teardown stops at the first error, so a reconciler never removes a resource that a later reconciler still uses.
package struct ReconcilerList: NodeReconciler {
  private let elements: [any NodeReconciler]

  package init(_ elements: [any NodeReconciler]) { self.elements = elements }

  /// Creates the list of a real node, in the required order.
  /// - Parameter parallelCreations: the most containers to create at once. More than a few only compete for disk and
  ///   CPU.
  package init(
    secrets: SecretReconciler, images: ImageReconciler, leases: LeaseReconciler? = nil,
    volumes: VolumeReconciler, copies: DataCopier? = nil,
    backups: BackupReconciler? = nil, standbys: [any NodeReconciler] = [],
    catalog: CatalogReconciler, ownPorts: OwnPortReconciler? = nil, network: NetworkReconciler,
    ingress: [any NodeReconciler] = [], address: AddressReconciler? = nil, parallelCreations: Int = 8
  ) {
    // Pulling an image needs the registry login from `secrets`, and volumes need the image. Steps that may wait long
    // come before `CreationLimit`, so that a waiting container does not count against that limit.
    let waiting: [(any NodeReconciler)?] = [secrets, images, leases, volumes, copies, backups, catalog, ownPorts]
    // Teardown runs in reverse, so the floating address is given up before the network closes the proxy's ports.
    let last: [(any NodeReconciler)?] = [DeviceReporter(), CreationLimit(parallelCreations), network, address]
    self.init(waiting.compactMap(\.self) + standbys + ingress + last.compactMap(\.self))
  }

  package func take(_ state: Assignment) async {
    for element in elements { await element.take(state) }
  }

  package func run() async {
    await withDiscardingTaskGroup { group in
      for element in elements { group.addTask { await element.run() } }
    }
  }

  package func restore(_ running: [AdoptedContainer]) async throws -> Set<String> {
    var broken: Set<String> = []
    for element in elements { broken.formUnion(try await element.restore(running)) }
    return broken
  }

  package func prepare(_ request: ContainerRequest, create: CreateContainer) async throws -> CreatedContainer {
    try await prepare(request, by: elements[...], create: create)
  }

  private func prepare(
    _ request: ContainerRequest, by rest: ArraySlice<any NodeReconciler>, create: CreateContainer
  ) async throws -> CreatedContainer {
    guard let first = rest.first else { return try await create(request.inputs) }
    return try await first.prepare(request) { inputs in
      var next = request
      next.inputs = inputs
      return try await prepare(next, by: rest.dropFirst(), create: create)
    }
  }

  package func transition(_ container: TaskContainer, to stage: ContainerStage) async throws {
    let ordered: [any NodeReconciler] =
      switch stage {
      case .starting, .serving: elements
      case .notServing, .stopping, .removing: elements.reversed()
      }
    for element in ordered { try await element.transition(container, to: stage) }
  }

  package func release(_ containerID: String) async throws {
    for element in elements.reversed() { try await element.release(containerID) }
  }

  package func sweep(_ wanted: @Sendable () async -> WantedContainers) async throws {
    for element in elements.reversed() { try await element.sweep(wanted) }
  }

  package func login(for image: String) async -> RegistryLogin? {
    for element in elements {
      if let login = await element.login(for: image) { return login }
    }
    return nil
  }

  package func describe(_ node: NodeDescription) async -> NodeDescription {
    var node = node
    for element in elements { node = await element.describe(node) }
    return node
  }

  package func expectStop() async {
    for element in elements { await element.expectStop() }
  }

  package func expectShutdown() async {
    for element in elements { await element.expectShutdown() }
  }

  package func shutDown(isIdle: @escaping @Sendable () async -> Bool) async {
    for element in elements.reversed() { await element.shutDown(isIdle: isIdle) }
  }

  package func leave() async {
    for element in elements.reversed() { await element.leave() }
  }
}
