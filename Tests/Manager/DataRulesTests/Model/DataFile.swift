import ClusterModel
import WarrenAPI
import WarrenProto

@testable import ManagerTestKit

/// A mount as the operator writes it.
enum DataMount: Hashable {
  /// A volume whose name gets the stack's prefix.
  case volume(String)
  /// A volume with an explicit `name:`.
  case named(String)
  case external(String)
  /// A volume with `type: none, o: bind` that mounts `DataMount.device`.
  case bindVolume(String)
  case anonymous
  /// A written path: relative if it begins with a dot, and otherwise absolute.
  case path(String)
  case reads(String)
  /// A bind mount of `DataMount.existing` that does not create its source.
  case existingPath
  /// A written path in the long syntax, which does not create it.
  case expects(String)

  /// Every machine has these two directories.
  static let device = "/opt/device"
  static let existing = "/opt/existing"
}

/// A service as the operator writes it.
struct DataService: Hashable {
  var name: String
  var mounts: [DataMount]
  /// The number of replicas, or nil for a global service.
  var replicas: Int? = 1
  var spreads = false
  /// Whether the number is written as `deploy.replicas`.
  var hasDeployReplicas = false
  /// An image named `db` declares `imageVolume` as a `VOLUME`.
  var image = "app:1"

  static let imageVolume = "/var/lib/db"

  init(_ name: String, _ mounts: DataMount..., replicas: Int? = 1, image: String = "app:1") {
    self.name = name
    self.mounts = mounts
    self.replicas = replicas
    self.image = image
  }
}

/// The machine and the checkout from which a command is given.
struct DataClient: Hashable {
  /// The machine's number, or nil for a laptop.
  var machine: Int?
  var checkout = "/home/a"

  static let laptop = DataClient()
  static func on(_ machine: Int, _ checkout: String = "/home/a") -> Self { Self(machine: machine, checkout: checkout) }
}

/// A Compose file, or the flags of one `service create`.
struct DataFile: Hashable {
  /// The stack's name, or nil for a plain service.
  var stack: String?
  var services: [DataService]
  /// If set, constrains all of the file's services to this machine.
  var machine: Int?

  init(_ services: DataService..., stack: String? = "shop", machine: Int? = nil) {
    self.services = services
    self.stack = stack
    self.machine = machine
  }

  var relativePaths: [String] {
    services.flatMap(\.mounts).compactMap { mount in
      switch mount {
      case .path(let path), .reads(let path): path.hasPrefix(".") ? path : nil
      default: nil
      }
    }
  }

  /// The file's volumes. A volume that is external for one service is external for all.
  var declaredVolumes: [DataMount] {
    let mounts = services.flatMap(\.mounts)
    return mounts.filter { mount in
      guard let name = volumeName(of: mount) else { return false }
      return mount == .external(name) || !mounts.contains(.external(name))
    }
  }

  func fullName(_ name: String) -> String { stack.map { "\($0)_\(name)" } ?? name }

  func volumeName(of mount: DataMount) -> String? {
    switch mount {
    case .volume(let key), .bindVolume(let key): fullName(key)
    case .named(let name), .external(let name): name
    default: nil
    }
  }

  func source(of path: String, from client: DataClient) -> String {
    path.hasPrefix(".") ? "\(client.checkout)/\(stack ?? "")\(path.dropFirst())" : path
  }

  /// The service's spec. Its environment tells the judge the relative paths, since the managers rewrite those mounts.
  func spec(of service: DataService, from client: DataClient) -> ServiceSpec {
    var spec = StackFixture.service(fullName(service.name), image: service.image)
    spec.mode = service.replicas.map { .replicated(replicas: $0) } ?? .global
    spec.labels[ServiceSpec.stackLabel] = stack
    spec.update.parallelism = .slots(0)
    spec.rollback.parallelism = .slots(0)
    if service.spreads { spec.task.placement.spread = ["node.labels.machine"] }
    if let machine { spec.task.placement.constraints = ["node.labels.machine==\(machine)"] }
    if let stack { spec.task.container.env = ["stack=\(stack)"] }
    for (index, declared) in service.mounts.enumerated() {
      var mount = Mount(kind: .volume, source: volumeName(of: declared) ?? "", target: "/m\(index)")
      switch declared {
      case .anonymous: mount.target = "/anonymous"
      case .existingPath: mount = Mount(kind: .bind, source: DataMount.existing, target: mount.target)
      case .expects(let path): mount = Mount(kind: .bind, source: path, target: mount.target)
      case .path(let path), .reads(let path):
        mount = Mount(kind: .bind, source: source(of: path, from: client), target: mount.target)
        mount.readOnly = declared == .reads(path)
        mount.createsSource = true
        if path.hasPrefix(".") { spec.task.container.env.append("m\(index)=\(path)") }
      default: break
      }
      spec.task.container.mounts.append(mount)
    }
    return spec
  }

  /// What `stack deploy` sends, without the services.
  func request(prunes: Bool) -> Warren_V1_ApplyServicesRequest {
    var request = Warren_V1_ApplyServicesRequest()
    request.stack = stack ?? ""
    request.pruneStack = prunes ? request.stack : ""
    var seen: Set<String> = []
    for mount in declaredVolumes {
      guard let name = volumeName(of: mount), !name.contains("{"), seen.insert(name).inserted else { continue }
      var volume = ClusterVolume(id: "", name: name)
      volume.labels[ServiceSpec.stackLabel] = stack
      switch mount {
      case .external:
        var external = Warren_V1_ExternalObject()
        external.kind = .volume
        external.name = name
        request.externals.append(external)
        continue
      case .bindVolume: volume.options = VolumeOptions(["type": "none", "o": "bind", "device": DataMount.device])
      case .named: request.explicitVolumeNames.append(name)
      default: break
      }
      request.volumes.append(volume.wire)
    }
    return request
  }
}

extension TaskSpec {
  /// A variable that `DataFile` has set.
  func variable(_ key: some StringProtocol) -> String? {
    container.env.first { $0.hasPrefix("\(key)=") }.map { String($0.dropFirst(key.count + 1)) }
  }

  /// Whether the replicas were asked to have a directory each.
  var spreads: Bool { !placement.spread.isEmpty || namedVolumes.contains { $0.source.contains("{") } }

  var imageVolumes: [String] { container.image.hasPrefix("db:") ? [DataService.imageVolume] : [] }
}

extension ServiceSpec {
  /// Whether the service mounts the data that the finding names.
  func mounts(_ finding: Finding, readOnly: Bool) -> Bool {
    task.container.mounts.filter { $0.readOnly == readOnly && !$0.source.isEmpty }.contains { mount in
      if finding.path.isEmpty { return finding.object.name.hasPrefix(mount.source.prefix { $0 != "{" }) }
      return finding.path.overlaps(path: mount.source.hasSuffix("device") ? DataMount.device : mount.source)
    }
  }
}
