import ClusterModel
import CommandKit
package import Manifests
import WarrenAPI
package import WarrenProto

/// A request to the leader from `apply`, `stack deploy` or `compose up`.
package struct DeployRequest {
  package var documents: DocumentSet
  package var isDryRun = false
  /// Whether a dry run prints the values that it would otherwise mask.
  package var showsValues = false
  package var ignoresUnsupported = false
  /// The `--use-local` paths, as the user wrote them. For these paths, this machine's files override the cluster's.
  var useLocal: [String] = []
  package var prunes = false
  /// Whether to back up and try the deploy on a temporary stack first, and to roll back if the real deploy fails.
  package var rehearses = false
  package var reportsOrphans = true
  /// Whether to deploy even if Docker has the same project, or its data.
  package var ignoresDocker = false
  /// Whether a stack's first deploy says how its files differ from what they mean to Swarm.
  package var comparesWithSwarm = true
  /// The images that were built, by service.
  package var images: [String: String] = [:]
  /// The services that have `build`, but run the image that their `image` key names, because that is the newer one.
  package var unbuiltServices: Set<String> = []
  /// The names of the services that are created stopped.
  package var stoppedServices: Set<String> = []
  /// The names of the services whose tasks are replaced even if their specs are unchanged.
  package var recreatedServices: Set<String> = []
  /// The settings of the deploy as a whole. The services are not included; `wire(_:paths:localNode:)` adds them.
  package var intent = Warren_V1_DeployIntent()

  package init(
    documents: DocumentSet, isDryRun: Bool = false, ignoresUnsupported: Bool = false, useLocal: [String] = [],
    prunes: Bool = false, intent: Warren_V1_DeployIntent = Warren_V1_DeployIntent()
  ) {
    self.documents = documents
    self.isDryRun = isDryRun
    self.ignoresUnsupported = ignoresUnsupported
    self.useLocal = useLocal
    self.prunes = prunes
    self.intent = intent
  }

  private func sources(named text: String) throws(WarrenError) -> [String] {
    if let source = documents.source(named: text) { return [source] }
    // Also accept a parent directory of mounted paths, and select all paths below it. A manager's error may suggest
    // such a directory for `--use-local`, if an earlier deploy mounted it.
    let parts = documents.relativePaths.filter { text.contains("/") && $0.origin.path.hasPrefix("\(text)/") }
    if !parts.isEmpty { return parts.map(\.mount.source) }
    let paths = Set(documents.relativePaths.map(\.origin.path)).sorted()
    throw WarrenError(
      .invalidArgument,
      "--use-local \(text.quoted) is not a relative path that the file mounts; nothing was changed; "
        + (paths.isEmpty ? "it mounts none, so leave the option out" : "use one of \(paths.joined(separator: ", "))"))
  }

  /// Reports the problems that can be found without a cluster.
  /// - Throws: `invalidArgument` if the files use unsupported features, unless those are ignored.
  package func check() throws {
    _ = try useLocal.map(sources(named:))
    Self.print(documents.notes, as: "note: ")
    Self.print(documents.warnings, as: "warning: ")
    Self.print(documents.unsupported, as: ignoresUnsupported ? "warning: left out: " : "")
    let count = Set(documents.unsupported).count
    if count == 0 || ignoresUnsupported { return }
    throw WarrenError(
      .invalidArgument,
      "\(count == 1 ? "one thing has" : "\(count) things have") no counterpart in Warren; nothing was changed; "
        + "leave \(count == 1 ? "it" : "them") out, or apply the rest with --ignore-unsupported")
  }

  package static func print(_ findings: some Sequence<DocumentError>, as prefix: String) {
    for finding in Set(findings).sorted() { Terminal.safeNote(prefix + finding.description) }
  }

  /// - Parameters:
  ///   - set: the parsed project files, with small read-only mounts already converted to configs.
  ///   - paths: the relative mount paths that were not converted to configs.
  ///   - untracked: the sources of those that have files which are not in git.
  func wire(_ set: DocumentSet, paths: [RelativePath], untracked: Set<String> = [], localNode: NodeID?) throws
    -> Warren_V1_ApplyServicesRequest
  {
    var request = Self.resources(of: set)
    request.stack = set.stack ?? ""
    if prunes { request.pruneStack = request.stack }
    request.inactiveServices = set.disabledServices
    request.localNodeID = localNode?.rawValue ?? ""
    request.intent = intent
    if set.stack != nil { request.intent.files = set.sourceFiles.wire }
    request.intent.services = set.services.map { service in
      .with {
        $0.spec = service.spec.wire
        $0.position = service.position
        $0.fromCompose = service.isFromCompose
        $0.statesPullPolicy = service.statedPullPolicy != nil
        $0.gatewayOrder = service.gatewayOrder
        if let lifeCycle = service.lifeCycle { $0.lifeCycle = lifeCycle.wire }
        $0.spreadsReplicas = service.spreadsReplicas
        $0.anyGpuVendor = service.takesAnyGPUVendor
        if !unbuiltServices.contains(service.spec.name) { $0.buildRepository = service.build?.repository ?? "" }
        $0.noStart = stoppedServices.contains(service.spec.name)
        $0.recreate = recreatedServices.contains(service.spec.name)
        $0.builtImage = images[service.spec.name] ?? ""
      }
    }
    let forced = try useLocal.flatMap(sources(named:))
    for path in paths {
      request.intent.services[path.service].relativeMounts.append(
        .with {
          $0.target = path.mount.target
          $0.origin = path.origin.wire
          $0.file = path.isFile
          $0.untracked = untracked.contains(path.mount.source)
          $0.hasContent_p = path.hasContent
          $0.useLocal = forced.contains(where: path.mount.source.isWithin)
        })
    }
    return request
  }

  private static func resources(of set: DocumentSet) -> Warren_V1_ApplyServicesRequest {
    var request = Warren_V1_ApplyServicesRequest()
    request.explicitVolumeNames = set.explicitVolumeNames
    request.networks = set.networks.map(\.wire)
    request.volumes = set.volumes.map { volume in
      .with {
        $0.name = volume.name
        $0.labels = volume.labels
        $0.options = volume.options.values
      }
    }
    request.secrets = set.secrets.map { secret in
      .with {
        $0.kind = secret.kind.wire
        $0.name = secret.name
        $0.labels = secret.labels
        $0.data = .init(secret.data)
      }
    }
    let kinds: [ExternalObject.Kind: Warren_V1_ObjectKind] = [.network: .network, .volume: .volume, .config: .config]
    request.externals = set.externals.map { external in
      .with {
        $0.kind = kinds[external.kind] ?? .secret
        $0.name = external.name
      }
    }
    return request
  }
}
