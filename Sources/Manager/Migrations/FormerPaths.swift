import ClusterModel
import ClusterStore
import DataRules
import Orchestration

/// Points earlier revisions and deploys at the current directory of each relative path, for use by rollbacks. 0.3.0 and
/// 0.4.0 left them at the former directory, and labelled that directory's record instead.
enum FormerPaths {
  /// The label's value is the relative path.
  static let label = "io.warren.path.former"

  static func steps(in view: StoreView) -> [Migration.Step] {
    view.volumes.filter { $0.isPath && $0.labels[label] != nil }.sorted(on: \.id).flatMap { former in
      // The label goes last, so that the next leader finds the templates that are left.
      let unlabel = Migration.Step(former.placeText) { transaction in
        guard var record = transaction.view.volume(former.id) else { return }
        record.labels[label] = nil
        try transaction.put(record)
      }
      return rewrites(leaving: former, in: view).flatMap { steps(of: $0, in: view) } + [unlabel]
    }
  }

  private static func rewrites(leaving former: ClusterVolume, in view: StoreView) -> [RelativeTemplates] {
    guard let path = former.labels[label], former.origin == nil else { return [] }
    return Set(former.lastUsers.map(\.stack)).sorted().compactMap { project in
      let origin = ClusterVolume.Origin(project: project, path: path)
      var record = former
      record.origin = origin
      return DataBindings(view)[.path(origin)].flatMap { RelativeTemplates(from: record, to: $0, in: view) }
    }
  }

  private static func steps(of templates: RelativeTemplates, in view: StoreView) -> [Migration.Step] {
    let staying = templates.staying(in: view)
    @Sendable func rewritten(_ stored: ClusterService) -> ClusterService {
      var service = stored
      for index in stored.revisions.indices where stored.revisions[index].number != stored.revision {
        templates.convert(&service.revisions[index].task, of: stored.spec, staying)
      }
      return service
    }
    let services = view.services.filter { rewritten($0) != $0 }.sorted(on: \.id).map { old in
      Migration.Step("service \(old.spec.name)") { transaction in
        guard let service = transaction.view.service(old.id) else { return }
        try transaction.put(rewritten(service))
      }
    }
    let outdated = view.stackDeploys.filter { templates.rewritten($0, staying: staying) != $0 }
    let deploys = outdated.sorted(on: \.id).map { old in
      Migration.Step("deploy \(old.number) of stack \(old.stack)") { transaction in
        guard let deploy = transaction.view.stackDeploys[old.id] else { return }
        try transaction.put(templates.rewritten(deploy, staying: staying))
      }
    }
    return services + deploys
  }
}
