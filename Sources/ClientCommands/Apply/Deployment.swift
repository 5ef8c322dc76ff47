import ClusterModel
import CommandKit
import Manifests
import WarrenAPI
import WarrenProto

/// Makes the cluster what files declare, in one transaction: the work of `apply` and `stack deploy`.
struct Deployment {
  let declared: DocumentSet
  let deploying: DeployOptions
  let waiting: WaitOptions
  let options: GlobalOptions
  let format: OutputOptions
  var prunes = false

  /// Another change in between is not overwritten, but read and decided on anew.
  private static let tries = 5

  private var isText: Bool { format.output == .table && !format.quiet }

  func run() async throws {
    try reportFindings()
    try await options.withClient { client in
      let nodes = try await client.allNodes(options.callOptions).map { try ClusterNode(wire: $0) }
      var images: [String: String] = [:]
      if deploying.build, !deploying.dryRun { images = try await ImageBuilder(client: client, options: options).build(declared.services, nodes) }
      for attempt in 1... {
        let target = try await DeployTarget(declared, nodes: nodes, prunes: prunes, client, options.callOptions)
        do {
          let plan = try await makePlan(target, images: images, isQuiet: attempt > 1, client)
          if deploying.dryRun { return try await show(plan, client) }
          return try await apply(plan, client)
        } catch let error where ErrorKind(error) == .conflict && attempt < Self.tries {}
      }
    }
  }

  /// - Throws: `invalidArgument` when something would be lost.
  private func reportFindings() throws {
    Self.print(declared.notes, as: "note: ")
    Self.print(declared.warnings, as: "warning: ")
    Self.print(declared.unsupported, as: deploying.ignoreUnsupported ? "warning: left out: " : "")
    let count = Set(declared.unsupported).count
    if count == 0 || deploying.ignoreUnsupported { return }
    throw WarrenError(
      .invalidArgument,
      "\(count == 1 ? "one thing has" : "\(count) things have") no counterpart in Warren; nothing was changed; "
        + "leave \(count == 1 ? "it" : "them") out, or apply the rest with --ignore-unsupported")
  }

  private static func print(_ findings: some Sequence<DocumentError>, as prefix: String) {
    for finding in Set(findings).sorted() { Terminal.note(TextTable.singleLine(prefix + finding.description)) }
  }

  private func makePlan(_ target: DeployTarget, images: [String: String], isQuiet: Bool, _ client: WarrenClient) async throws -> ApplyPlan {
    let (set, seeds, warnings) = try target.adapt(declared, images: images, deploying)
    try set.requiredFeatureLevel.require(ofManagersAmong: target.nodes)
    var plan = ApplyPlan(set, seeds: seeds, target: target)
    if prunes { plan.request.pruneStack = set.stack ?? "" }
    if !isQuiet {
      Self.print(set.notes.dropFirst(declared.notes.count), as: "note: ")
      Self.print(set.warnings.dropFirst(declared.warnings.count), as: "warning: ")
      for warning in warnings { Terminal.note(TextTable.singleLine("warning: \(warning)")) }
      try await client.warn(of: set.services.map(\.spec), options.callOptions)
    }
    var request = plan.request
    request.dryRun = true
    try plan.setPreview(try await send(request, client))
    return plan
  }

  private func show(_ plan: ApplyPlan, _ client: WarrenClient) async throws {
    if isText {
      for change in plan.changes {
        var tasks: [ClusterTask] = []
        if let old = change.old, !change.isNothing {
          tasks = try await client.allTasks(service: old.id.rawValue, currentOnly: true, options.callOptions).map { try ClusterTask(wire: $0) }
        }
        Terminal.write(SafeText.lines(try change.description(tasks: tasks)))
      }
      for line in plan.preview.changes + plan.dataLines + plan.socketLines { Terminal.line(TextTable.singleLine(line)) }
    } else {
      try write(plan.preview)
    }
    for warning in plan.preview.warnings { Terminal.note(TextTable.singleLine("warning: \(warning)")) }
  }

  private func apply(_ plan: ApplyPlan, _ client: WarrenClient) async throws {
    var response = plan.preview
    response.services = plan.changes.compactMap(\.answer)
    if plan.changesAnything {
      // With something missing the deploy fails, and should leave no volume behind.
      if !plan.preview.warnings.contains(where: { $0.hasPrefix("the external") }) {
        for seed in plan.seeds { try await client.fill(seed, among: plan.preview.volumes, options) }
      }
      response.services = try await send(plan.request, client).services
    }
    for warning in plan.preview.warnings { Terminal.note(TextTable.singleLine("warning: \(warning)")) }
    let results = zip(plan.changes, response.services).map { ApplyResult(change: $0, service: $1) }
    if isText {
      for change in plan.preview.changes { Terminal.line(TextTable.singleLine("✓ \(change.prefix(1).uppercased())\(change.dropFirst())")) }
      // One whose tasks are replaced is not yet what it is to be.
      for result in results where waiting.detach || result.isThere || !result.isRolling { Terminal.line(result.line(isOver: !waiting.detach)) }
      for line in response.services.flatMap(\.assignedPortLines) { Terminal.line(line) }
    } else {
      try write(response)
    }
    if !waiting.detach {
      let jobs = Set(response.services.flatMap(\.spec.startsAfterCompletion))
      let pending = results.filter { !$0.isThere || jobs.contains($0.service.spec.name) }
      try await ApplyWait(client: client, timeout: options.convergenceTimeout, jobs: jobs).wait(for: pending) { [isText] result in
        if isText, result.isRolling { Terminal.line(result.line(isOver: true)) }
      }
    }
    if prunes, let stack = declared.stack {
      try await StackMembers(stack, client, options).prune(keeping: plan.request, waits: !waiting.detach, isText: isText)
    }
  }

  private func send(_ request: Warren_V1_ApplyServicesRequest, _ client: WarrenClient) async throws -> Warren_V1_ApplyServicesResponse {
    var request = request
    request.requestID = RequestRecord.ID.random().rawValue
    return try await client.call { [request] in try await $0.applyServices(request, options: options.callOptions) }
  }

  /// `apply` prints the services as an array.
  private func write(_ response: Warren_V1_ApplyServicesResponse) throws {
    if declared.stack != nil, format.output != .table { return Terminal.write(try Output.render(response, text: "", format: format.output)) }
    Terminal.write(try Output.render(response.services, rows: response.services.map(ServiceRow.init), format: format.output, quiet: format.quiet))
  }
}

extension DocumentSet {
  /// An older manager would store the services without what it does not know.
  fileprivate var requiredFeatureLevel: FeatureLevel {
    if stack != nil || !volumes.isEmpty || !secrets.isEmpty || !externals.isEmpty { return .stacks }
    return services.map(\.spec.requiredFeatureLevel).max() ?? .base
  }
}

extension Warren_V1_Service {
  var assignedPortLines: [String] {
    spec.task.ports.filter(\.assigned).map { "  Port \($0.containerPort) of \(spec.name) is published as \($0.hostPort)" }
  }
}
