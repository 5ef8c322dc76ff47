import ClusterModel
import ClusterStore
import ManagerCore
import OCI

/// Decides which objects belong to a deployer's stacks. The deployer may use those objects freely, and may change no
/// others.
struct StackOwnership {
  let stacks: Set<String>
  let view: StoreView

  func owns(_ labels: [String: String]) -> Bool { labels[ServiceSpec.stackLabel].map(stacks.contains) ?? false }

  /// Whether the deployer may create an object with this name. The name must have the prefix of one of its stacks.
  func mayCreate(_ name: String) -> Bool { ownsLongestPrefix(of: name.lowercased()) { "\($0.lowercased())_" } }

  /// Whether the deployer owns the stack with the longest matching prefix: `shop_eu_db` is in `shop_eu`, not `shop`.
  private func ownsLongestPrefix(of name: String, _ prefix: (_ stack: String) -> String) -> Bool {
    let owners = stacks.union(view.stacks.map(\.name)).filter { name.hasPrefix(prefix($0)) }
    guard let longest = owners.map({ prefix($0).count }).max() else { return false }
    return stacks.isSuperset(of: owners.filter { prefix($0).count == longest })
  }

  /// Whether the deployer owns the service, and the service has neither root access nor access to other stacks' logs.
  func mayChange(_ spec: ServiceSpec) -> Bool { owns(spec.labels) && obstacle(toEntering: spec.task) == nil }

  /// Returns why a deployer must not run code in a container with this spec, or nil if that is allowed.
  func obstacle(toEntering task: TaskSpec) -> String? {
    if task.container.options.readsDockerLogs { return "'x-warren.docker_logs' shows it the logs of other stacks" }
    return RootSetting.find(in: task, view).map { "'\($0)' makes it root on its node" }
  }

  /// Whether the deployer owns the volume. It never owns a node path, a volume with driver options, or a volume mounted
  /// by a service in which it must not run code.
  /// - Parameter name: if the name has placeholders, the deployer must own every volume that it could expand to.
  func owns(volume name: String) -> Bool {
    guard let open = name.firstIndex(of: "{"), let close = name.lastIndex(of: "}") else {
      return view.volume(named: name).map(owns) ?? mayCreate(name)
    }
    let start = name[..<open].lowercased()
    let end = name[close...].dropFirst().lowercased()
    let matching = view.volumes.filter { $0.name.lowercased().hasPrefix(start) && $0.name.lowercased().hasSuffix(end) }
    return mayCreate(start) && matching.filter { !$0.isPath }.allSatisfy(owns)
  }

  private func owns(_ volume: ClusterVolume) -> Bool {
    guard owns(volume.labels), !volume.isPath, volume.options.values.isEmpty else { return false }
    return !view.services.contains { service in
      service.spec.task.namedVolumes.contains { $0.source.lowercased() == volume.name.lowercased() }
        && obstacle(toEntering: service.spec.task) != nil
    }
  }

  /// The paths on nodes that the deployer's services mount or have mounted.
  var paths: Set<String> {
    let containers = view.services.filter { owns($0.spec.labels) }.map(\.spec.task.container)
    let mounted = containers.flatMap { $0.mounts.filter { $0.kind == .bind }.map(\.source) }
    let records = view.volumes.filter { record in
      record.origin.map { stacks.contains($0.project) } == true
        || record.lastUsers.contains { stacks.contains($0.stack) }
    }
    let all = mounted + containers.flatMap(\.options.livePaths).map(\.source) + records.compactMap(\.hostPath)
    return Set(all.map(\.normalisedPath))
  }

  /// Whether the deployer may load the image, which must be a build of one of its stacks. Loading replaces the image
  /// for every service that uses it.
  func mayLoad(_ image: ImageReference) -> Bool {
    let users = users(of: image)
    let isInUse = !users.isEmpty && stacks.contains { image.name.hasPrefix(Self.buildPrefix(of: $0)) }
    guard isInUse || ownsLongestPrefix(of: image.name, Self.buildPrefix) else { return false }
    return users.allSatisfy(mayChange)
  }

  /// Whether the deployer may run the image. Another stack's image is refused if it was loaded into the cluster or
  /// needs a registry login.
  func mayRun(_ text: String) -> Bool {
    guard let image = try? ImageReference(text) else { return false }
    let users = users(of: image)
    if users.contains(where: { owns($0.labels) }) || mayLoad(image) { return true }
    let isLoaded = view.images.contains { (try? ImageReference($0.id.rawValue))?.name == image.name }
    if isLoaded || image.registry == "localhost" { return false }
    return users.isEmpty || view.registryLogin(for: text) == nil || image.name.hasPrefix("docker.io/library/")
  }

  func users(of image: ImageReference) -> [ServiceSpec] {
    view.services.map(\.spec).filter { spec in
      ([spec.task.container.image] + spec.task.container.stepImages).compactMap { try? ImageReference($0) }
        .contains { $0.loginName == image.loginName && $0.repository == image.repository }
    }
  }

  /// The prefix that the client adds to the names of a stack's built images.
  private static func buildPrefix(of stack: String) -> String {
    "localhost/\(stack.lowercased().split { !$0.isLetter && !$0.isNumber }.joined(separator: "-"))-"
  }
}
