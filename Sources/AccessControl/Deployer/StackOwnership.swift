import ClusterModel
import ClusterStore
import ManagerCore
import OCI

/// Says which objects a deployer may use freely: those of its stacks. Any other stays as an administrator left it.
struct StackOwnership {
  let stacks: Set<String>
  let view: StoreView

  func owns(_ labels: [String: String]) -> Bool { labels[ServiceSpec.stackLabel].map(stacks.contains) ?? false }

  /// Otherwise a deployer could take the name of an object that another stack has yet to create.
  func mayCreate(_ name: String) -> Bool { ownsLongestPrefix(of: name.lowercased()) { "\($0.lowercased())_" } }

  /// The prefix of `shop` also fits the names of `shop_eu`.
  private func ownsLongestPrefix(of name: String, _ prefix: (_ stack: String) -> String) -> Bool {
    let owners = stacks.union(view.stacks.map(\.name)).filter { name.hasPrefix(prefix($0)) }
    guard let longest = owners.map({ prefix($0).count }).max() else { return false }
    return stacks.isSuperset(of: owners.filter { prefix($0).count == longest })
  }

  func owns(network name: String) -> Bool { view.network(named: name).map { owns($0.labels) } ?? false }

  func owns(_ reference: SecretReference) -> Bool { view.secret(reference.secretID).map { owns($0.labels) } ?? false }

  /// Not one that stands for a path or a device, nor one through which it could reach a service that it may not change.
  func owns(volume name: String) -> Bool {
    guard let volume = view.volume(named: name) else { return mayCreate(name) }
    guard owns(volume.labels), !volume.isPath, volume.options.values.isEmpty else { return false }
    return !view.services.contains { service in
      service.spec.task.namedVolumes.contains { $0.source.lowercased() == volume.name.lowercased() }
        && RootSetting.find(in: service.spec.task, view) != nil
    }
  }

  /// A loaded name replaces that image for every service, so only the names of the stacks' own builds are allowed.
  func mayLoad(_ image: ImageReference) -> Bool {
    let users = users(of: image)
    let isInUse = !users.isEmpty && stacks.contains { image.name.hasPrefix(Self.buildPrefix(of: $0)) }
    guard isInUse || ownsLongestPrefix(of: image.name, Self.buildPrefix) else { return false }
    return users.allSatisfy { owns($0.labels) && RootSetting.find(in: $0.task, view) == nil }
  }

  /// Any image but one that was loaded, or that another stack pulls with the cluster's login.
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
      guard let other = try? ImageReference(spec.task.container.image) else { return false }
      return other.loginName == image.loginName && other.repository == image.repository
    }
  }

  /// As the client names a build.
  private static func buildPrefix(of stack: String) -> String {
    "localhost/\(stack.lowercased().split { !$0.isLetter && !$0.isNumber }.joined(separator: "-"))-"
  }
}
