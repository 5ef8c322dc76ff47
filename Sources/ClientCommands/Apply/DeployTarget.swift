import ClusterModel
import CommandKit
import GRPCCore
import Manifests
import WarrenAPI
import WarrenProto

/// What the cluster has that decides what declared services become.
struct DeployTarget {
  var nodes: [ClusterNode] = []
  var localNode: NodeID?
  /// By their declared names.
  var services: [String: (service: ClusterService, answer: Warren_V1_Service)] = [:]
  /// Only while a manager is too old for `recordedPaths`.
  var filledVolumes: Set<String> = []
  var recordedPaths = LocalPaths.Records()

  /// What is sent to the managers.
  struct Adapted {
    var set: DocumentSet
    /// The relative paths that the managers decide on.
    var paths: [RelativePath] = []
    /// For the relative paths that were decided here.
    var seeds: [FirstCopy] = []
    var warnings: [String] = []
  }

  var keepsDataRecords: Bool { nodes.managersSupport(.dataRecords) }

  /// - Parameter images: the images that were built, by service.
  func adapt(
    _ declared: DocumentSet, images: [String: String], _ deploying: DeployOptions, scope: DeployScope? = nil
  ) throws -> Adapted {
    var adapted = try adaptPaths(of: declared)
    var set = adapted.set
    var warnings: [String] = []
    let builders = Dictionary(declared.services.filter { $0.build != nil }.map { ($0.spec.task.container.image, $0) }) {
      first, _ in first
    }
    for (index, service) in declared.services.enumerated() where scope?.names.contains(service.spec.name) != false {
      var spec = set.services[index].spec
      if let image = builtImage(of: service, among: builders, images) {
        (spec.task.container.image, spec.task.container.options.pullPolicy) = (image, .never)
      } else if service.build?.repository == spec.task.container.image, !deploying.build {
        let message = "service \(spec.name) has build and no image; deploy with --build, or name an image"
        guard deploying.dryRun else { throw WarrenError(.invalidArgument, message) }
        warnings.append(message)
      }
      if set.stack != nil {
        warnings += avoidOwnPorts(&spec)
        if service.statedPullPolicy == nil { keepPullPolicy(of: &spec) }
      }
      if set.stack == nil, service.isFromCompose, let old = services[spec.name]?.service.spec { warnings += Self.follow(old, &spec) }
      set.services[index].spec = spec
    }
    adapted.set = set
    adapted.warnings = warnings
    scope?.narrow(&adapted, deployed: services.mapValues(\.service))
    return adapted
  }

  /// Nil also while this machine's node is too old to mount the originals of copies.
  private var home: LocalPaths.Home? {
    guard let node = nodes.first(where: { $0.id == localNode }), node.description.featureLevel >= .compose,
      nodes.managersSupport(.compose)
    else { return nil }
    return LocalPaths.Home(node: node.id, isOnlyWorker: nodes.count { $0.roles.contains(.worker) } == 1)
  }

  private func adaptPaths(of declared: DocumentSet) throws -> Adapted {
    var declared = declared
    if localNode == nil { declared.noteAbsolutePathsOfProject() }
    let paths = LocalPaths(declared, records: keepsDataRecords ? recordedPaths : nil, home: home)
    if keepsDataRecords { return Adapted(set: paths.set, paths: paths.mounted) }
    let placement = try LegacyPathPlacement(
      paths, localNode: localNode?.rawValue, deployed: services.mapValues(\.service.spec), filledVolumes: filledVolumes)
    return Adapted(set: placement.set, seeds: placement.seeds)
  }

  /// The one of this deploy, else that of an earlier one. A service may use the image that a sibling builds.
  /// - Parameter builders: by image, the first service that builds it.
  private func builtImage(
    of service: DeclaredService, among builders: [String: DeclaredService], _ images: [String: String]
  ) -> String? {
    let builder = service.build == nil ? builders[service.spec.task.container.image] : service
    guard let builder, let build = builder.build else { return nil }
    let earlier = services[builder.spec.name]?.service.spec.task.container.image
    return images[builder.spec.name] ?? (earlier?.hasPrefix(build.repository + ":") == true ? earlier : nil)
  }

  /// `stack deploy` and `compose up` have different defaults, and changing between them must replace no task.
  private func keepPullPolicy(of spec: inout ServiceSpec) {
    guard let old = services[spec.name]?.service.spec.task.container, old.image == spec.task.container.image,
      old.options.pullPolicy != .never, spec.task.container.options.pullPolicy != .never
    else { return }
    spec.task.container.options.pullPolicy = old.options.pullPolicy
  }

  /// A port that Warren holds on some node cannot be open on all, but it can on the others.
  private func avoidOwnPorts(_ spec: inout ServiceSpec) -> [String] {
    var warnings: [String] = []
    for (index, port) in spec.task.ports.enumerated() where port.isMesh {
      guard let node = nodes.keeper(of: port) else { continue }
      spec.task.ports[index].isMesh = false
      warnings.append("port \(port.displayText) of \(spec.name) is taken by Warren itself on node \(node.id); it is opened on the task's node only")
    }
    return warnings
  }

  /// For `apply`, whose names are not kept apart by project.
  private static func follow(_ old: ServiceSpec, _ spec: inout ServiceSpec) -> [String] {
    // Earlier versions did not create a missing directory, and the same file must not restart the service.
    for (index, var mount) in spec.task.container.mounts.enumerated() {
      mount.createsSource = false
      if old.task.container.mounts.contains(mount) { spec.task.container.mounts[index] = mount }
    }
    let projects = [old, spec].compactMap { $0.labels[ServiceSpec.projectLabel] }
    guard projects.count < 2, old.task.meaning != spec.task.meaning else { return [] }
    return ["service \(old.name) exists and is replaced, whichever project it is from; 'warren stack deploy' keeps projects apart"]
  }
}

extension DeployTarget {
  init(_ declared: DocumentSet, nodes: [ClusterNode], prunes: Bool, _ client: WarrenClient, _ options: CallOptions) async throws {
    self.nodes = nodes
    let names = declared.services.map(\.spec.name) + (prunes ? declared.disabledServices : [])
    var found: [Warren_V1_Service] = []
    if declared.stack != nil {
      found = try await client.allServices(options)
    } else {
      for name in names {
        do { found.append(try await client.service(name, options)) } catch let error where ErrorKind(error) == .notFound {}
      }
    }
    // By name, because what was found may have the name as its id.
    let byName = Dictionary(found.map { ($0.spec.name.lowercased(), $0) }) { $1 }
    for name in names { if let answer = byName[name.lowercased()] { services[name] = (try ClusterService(wire: answer), answer) } }
    localNode = nodes.localNode
    guard declared.services.contains(where: { !$0.localTargets.isEmpty }) else { return }
    if keepsDataRecords {
      let records = try await client.allVolumes(paths: true, options).volumes
      recordedPaths.names = Set(records.flatMap(\.originNames))
      recordedPaths.origins = records.filter(\.hasOrigin).map { ClusterVolume.Origin(wire: $0.origin) }
      recordedPaths.configTargets = services.mapValues { $0.service.spec.task.container.configs.map(\.target) }
    } else {
      filledVolumes = Set(try await client.volumesIfAny(options).filter(\.hasData_p).map(\.name))
    }
  }
}

extension Warren_V1_Volume {
  /// A record from 0.2.0, or from `volume import`, has only its name to tell which path it stands for.
  fileprivate var originNames: [String] { [name] + (hasOrigin ? [ClusterVolume.Origin(wire: origin).name] : []) }
}
