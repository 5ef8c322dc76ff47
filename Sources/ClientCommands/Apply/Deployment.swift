import ClusterModel
import CommandKit
import Manifests
import WarrenAPI
import WarrenProto

/// Sends what files declare to the managers, and shows their plan or its progress: `apply` and `stack deploy`.
struct Deployment {
  let declared: DocumentSet
  let deploying: DeployOptions
  let waiting: WaitOptions
  let options: GlobalOptions
  let format: OutputOptions
  var prunes = false
  var scope: DeployScope?

  struct Committed {
    let response: Warren_V1_ApplyServicesResponse
    let results: [ApplyResult]
    let findings: [Finding]
  }

  /// Another change in between is not overwritten, but read and decided on anew.
  private static let tries = 5

  private var isText: Bool { format.output == .table && !format.quiet }

  func run() async throws {
    try check()
    try await options.withClient { client in
      let nodes = try await client.allNodes(options.callOptions).map { try ClusterNode(wire: $0) }
      if !deploying.useLocal.isEmpty { try FeatureLevel.dataRecords.require(ofManagersAmong: nodes) }
      var images: [String: String] = [:]
      if deploying.build, !deploying.dryRun { images = try await ImageBuilder(client: client, options: options).build(declared.services, nodes) }
      try await withPlan(nodes: nodes, images: images, client) { plan in
        if deploying.dryRun { try await show(plan, client) } else { try await apply(plan, client) }
      }
    }
  }

  /// Reports what can be found without a cluster.
  func check() throws {
    try reportFindings()
    _ = try deploying.useLocal.map(source(named:))
  }

  /// Plans again when `body` meets a conflict.
  /// - Parameter images: the images that were built, by service.
  func withPlan<Value>(
    nodes: [ClusterNode], images: [String: String], _ client: WarrenClient, _ body: (ApplyPlan) async throws -> Value
  ) async throws -> Value {
    let useLocal = try deploying.useLocal.map(source(named:))
    var attempt = 1
    while true {
      let target = try await DeployTarget(declared, nodes: nodes, prunes: prunes, client, options.callOptions)
      do {
        return try await body(makePlan(target, images: images, useLocal: useLocal, isQuiet: attempt > 1, client))
      } catch let error where ErrorKind(error) == .conflict && attempt < Self.tries { attempt += 1 }
    }
  }

  private func source(named text: String) throws(WarrenError) -> String {
    if let source = declared.source(named: text) { return source }
    let paths = Set(declared.relativePaths.map(\.origin.path)).sorted()
    throw WarrenError(
      .invalidArgument,
      "--use-local \(text.quoted) is not a relative path that the file mounts; nothing was changed; "
        + (paths.isEmpty ? "it mounts none, so leave the option out" : "use one of \(paths.joined(separator: ", "))"))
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

  static func print(_ findings: some Sequence<DocumentError>, as prefix: String) {
    for finding in Set(findings).sorted() { Terminal.note(TextTable.singleLine(prefix + finding.description)) }
  }

  private func makePlan(
    _ target: DeployTarget, images: [String: String], useLocal: [String], isQuiet: Bool, _ client: WarrenClient
  ) async throws -> ApplyPlan {
    let adapted = try target.adapt(declared, images: images, deploying, scope: scope)
    let set = adapted.set
    try set.requiredFeatureLevel.require(ofManagersAmong: target.nodes)
    var plan = ApplyPlan(set, seeds: adapted.seeds, target: target)
    plan.add(adapted.paths, useLocal: useLocal)
    scope?.mark(&plan.request, of: declared)
    if prunes { plan.request.pruneStack = set.stack ?? "" }
    if target.nodes.managersSupport(.operations) { plan.request.stack = set.stack ?? "" }
    if !isQuiet {
      Self.print(set.notes.dropFirst(declared.notes.count), as: "note: ")
      Self.print(set.warnings.dropFirst(declared.warnings.count), as: "warning: ")
      for warning in adapted.warnings { Terminal.note(TextTable.singleLine("warning: \(warning)")) }
      try await client.warn(of: set.services.map(\.spec), nodes: target.nodes, options.callOptions)
    }
    var request = plan.request
    request.dryRun = true
    try plan.setPreview(try await send(request, client))
    let orphans = plan.findings.filter { $0.kind == .orphaned }.map(\.object.name).joined(separator: ", ")
    if !isQuiet, set.stack != nil, !orphans.isEmpty, scope?.reportsOrphans != false {
      let flag = scope == nil ? "--prune" : "--remove-orphans"
      Terminal.note("warning: the file no longer has \(orphans); \(flag) deletes what it does not have")
    }
    return plan
  }

  func show(_ plan: ApplyPlan, _ client: WarrenClient) async throws {
    let data = plan.findings.filter(\.isAboutData)
    if isText {
      for change in plan.changes {
        var tasks: [ClusterTask] = []
        if let old = change.old, !change.isNothing {
          tasks = try await client.allTasks(service: old.id.rawValue, currentOnly: true, options.callOptions).map { try ClusterTask(wire: $0) }
        }
        Terminal.write(SafeText.lines(try change.description(tasks: tasks)))
      }
      let pruned = plan.findings.filter { $0.kind == .pruned }.map(\.text)
      let dataLines = plan.dataLines + data.filter { $0.severity != .warning }.map(\.text)
      for line in plan.preview.changes + pruned + dataLines + plan.socketLines {
        Terminal.line(TextTable.singleLine(line))
      }
    } else {
      try write(plan.preview)
    }
    for warning in plan.otherWarnings { Terminal.note(TextTable.singleLine("warning: \(warning)")) }
    for finding in plan.findings where finding.isAboutAccess { finding.printNote() }
    for finding in data where finding.severity == .warning { finding.printNote() }
    try await LocalFileSender(client: client, options: options).preview(plan, isText: isText)
  }

  func commit(_ plan: ApplyPlan, _ client: WarrenClient) async throws -> Committed {
    var response = plan.preview
    var findings = plan.findings
    response.services = plan.changes.compactMap(\.answer)
    if plan.changesAnything {
      // With something missing the deploy fails, and should leave no volume behind.
      if !plan.findings.contains(where: { $0.kind == .missingExternal }) {
        try await LocalFileSender(client: client, options: options).send(plan)
      }
      let committed = try await send(plan.commit, client)
      response.services = committed.services
      response.operationID = committed.operationID
      response.previousDeploy = committed.previousDeploy
      let data = try committed.findings.map(Finding.init(wire:)).filter(\.isAboutData)
      if !data.isEmpty { findings = findings.filter { !$0.isAboutData } + data }
      response.findings = findings.map(\.wire)
    }
    findings.printAboutData()
    for warning in plan.otherWarnings { Terminal.note(TextTable.singleLine("warning: \(warning)")) }
    let results = zip(plan.changes, response.services).map { ApplyResult(change: $0, service: $1) }
    return Committed(response: response, results: results, findings: findings)
  }

  private func apply(_ plan: ApplyPlan, _ client: WarrenClient) async throws {
    let committed = try await commit(plan, client)
    let response = committed.response
    var report = DeployReport(client: client, options: options, waits: !waiting.detach, isText: isText)
    if response.previousDeploy != 0 { report.wayBack = declared.stack.map { "warren stack rollback \($0)" } }
    if isText { DeployReport.printChanges(plan.preview.changes) } else { try write(response) }
    report.printServices(committed.results)
    try await report.finish(committed.results, findings: committed.findings, operation: response.operationID)
    if prunes, let stack = declared.stack, plan.request.stack.isEmpty {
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
    let level = services.map(\.spec.requiredFeatureLevel).max() ?? .base
    return stack != nil || !volumes.isEmpty || !secrets.isEmpty || !externals.isEmpty ? max(level, .stacks) : level
  }
}
