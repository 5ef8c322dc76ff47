import ClusterModel
package import ClusterStore
import DataRules
import ManagerCore

extension Deploy {
  /// Refuses a stack's first deploy while a node reports that its takeover from Docker has not finished. Its volumes
  /// are then empty or incomplete. Once the stack has services, the takeover has copied all of its data.
  func requireNoUnfinishedTakeover(in view: StoreView) throws(WarrenError) {
    guard let stack, let node = view.nodes.first(where: { $0.faults?.unfinishedTakeovers.contains(stack) == true }),
      view.services(ofStack: stack).isEmpty
    else { return }
    // The takeover itself deploys from that node. Every other client there is refused by the takeover's record.
    if isByAdministrator, localNode == node.id || intent?.wire.ignoreDocker == true { return }
    throw WarrenError(
      .failedPrecondition,
      "the takeover of \(stack) from Docker has not finished, as node \(node.id) reports, and its volumes may be "
        + "incomplete; nothing was changed; on the machine where it began, run it again, which resumes it, or go back "
        + "with 'warren takeover --undo \(stack)'; an administrator can deploy all the same with --ignore-docker")
  }

  /// The new volumes that Docker may have data for: at a stack's first deploy all in its files, and later those that
  /// the deploy adds. Nil for a later deploy that adds none.
  package func dockerVolumesToSurvey(in view: StoreView) -> [String]? {
    guard let stack, restores == nil else { return nil }
    let new = plainVolumes.filter { view.volume(named: $0) == nil }
    let deployed = view.services(ofStack: stack).map(\.spec)
    if deployed.isEmpty { return new }
    // A mounted volume may have no record until a task starts, and must not count as added at each deploy.
    let added = Self.volumeNames(of: specs).subtracting(Self.volumeNames(of: deployed)).intersection(new)
    return added.isEmpty ? nil : added.sorted()
  }

  /// Replicas may have a volume each, as in `data-{{.Task.Slot}}`. The first replica's stands for all.
  static func volumeNames(of specs: [ServiceSpec]) -> Set<String> {
    let names = specs.flatMap { spec in
      spec.task.namedVolumes.compactMap { TaskTemplate(service: "", name: spec.name, slot: 1).resolve($0.source) }
    }
    return Set(names)
  }

  /// Keeps a stack from starting on empty volumes while Docker has their data, and from writing to the same paths as
  /// Swarm's tasks. A client that does not ask for this guard gets warnings.
  func checkDocker(in view: StoreView, _ context: Context) throws(WarrenError) -> [Finding] {
    let reports = context.survey.docker
    guard let stack, let names = dockerVolumesToSurvey(in: view), let first = specs.first, !reports.isEmpty else {
      return []
    }
    var problems: [(object: ObjectName, text: String)] = []
    let takeover = "warren takeover --swarm \(stack.shellWord) -c FILE"
    let running = reports.filter { $0.value.swarmStacks.contains(stack) }.keys.sorted().map(\.rawValue)
    if !running.isEmpty {
      let place = isByAdministrator ? " on \(running.abridgedList)" : ""
      let text = "Swarm runs stack \(stack)\(place); move it with its data: \(takeover)"
      problems.append((ObjectName(.service, first.name), text))
    }
    // After a takeover Docker keeps its volumes only for an undo, so the owner has deleted Warren's on purpose.
    let wanted = reports.values.contains { $0.takenStacks.contains(stack) } ? [] : names
    for name in wanted {
      guard let text = dockerData(of: name, reports, advises: running.isEmpty, takeover) else { continue }
      problems.append((ObjectName(.volume, name), text))
    }
    let silent = context.survey.silent.sorted().map(\.rawValue)
    if let name = wanted.first, !silent.isEmpty, reports.values.contains(where: \.isInSwarm) {
      let nodes = isByAdministrator ? silent.abridgedList : "a node"
      let text = "\(nodes) did not answer, and Swarm may have left the data of \(wanted.abridgedList) there"
      problems.append((ObjectName(.volume, name), "\(text); try again when it is up"))
    }
    let isGuarded = intent?.wire.guardDocker == true
    if isGuarded, !context.isDryRun, !problems.isEmpty {
      throw WarrenError(
        .failedPrecondition,
        "\(problems.map(\.text).joined(separator: "; ")); nothing was changed; "
          + "--ignore-docker deploys without that data")
    }
    return problems.map { Finding(isGuarded ? .leftInDocker : .dataLeftBehind, $0.object, text: $0.text) }
  }

  /// Says where Docker has data under the volume's name, and how to copy it; nil if it has none.
  private func dockerData(
    of name: String, _ reports: [NodeID: NodeData.Docker], advises: Bool, _ takeover: String
  ) -> String? {
    let found = reports.compactMapValues { $0.volumes[name] }.sorted(on: \.key)
    guard let (first, volume) = found.first else { return nil }
    let subject = "volume \(name) would start empty, and Docker has its data"
    guard isByAdministrator else { return "\(subject), which an administrator can copy" }
    let places = found.prefix(20).map { "node \($0) (\($1.usage?.text ?? "size unknown"))" }.joined(separator: " or ")
    guard advises else { return "\(subject) on \(places)" }
    let node = found.count == 1 ? first.rawValue : "NODE"
    let whole =
      reports[first]?.isInSwarm == true
      ? "if Swarm still has the stack, run '\(takeover)'" : "on \(node), run 'warren compose up -d --from-docker'"
    let copy =
      "ssh \(node) sudo tar -C \(volume.path.shellWord) -c . | warren volume import \(name.shellWord) - --node \(node)"
    return "\(subject) on \(places); \(whole), or else stop its writers and copy it with '\(copy)'"
  }
}
