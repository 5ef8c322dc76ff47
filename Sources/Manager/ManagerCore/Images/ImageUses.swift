import ClusterModel
package import ClusterStore
import OCI

/// The images that a service, a job, a task or a rollback needs.
package struct ImageUses {
  /// Maps an image's name, as nodes store it, to the name of one service that needs the image.
  private var users: [String: String] = [:]

  package init(_ view: StoreView) {
    // Deduplicate before parsing: many objects name the same image, and parsing is most of the work.
    var named: [String: String] = [:]
    func add(_ image: String, of service: String) { named[image] = min(named[image] ?? service, service) }
    for service in view.services {
      let templates = service.revisions.map { ($0.number, $0.task) } + [(service.revision, service.spec.task)]
      for (revision, template) in templates {
        add(template.container.image(pinnedTo: service.imageDigests[revision] ?? ""), of: service.spec.name)
        for image in template.container.stepImages { add(image, of: service.spec.name) }
      }
    }
    for task in view.tasks {
      let digest = task.status.isImageLoaded ? task.status.imageDigest : task.imageDigest
      add(task.spec.container.image(pinnedTo: digest), of: task.serviceName)
    }
    for deploy in view.stackDeploys {
      let digests = view.stack(deploy.stack)?.prunedImages ?? [:]
      for (service, image) in deploy.images {
        for digest in [digests[image], deploy.digests[service]] {
          add(ContainerSpec(image: image).image(pinnedTo: digest ?? ""), of: service)
        }
      }
    }
    for down in view.stacks.flatMap(\.downServices) {
      add(ContainerSpec(image: down.image).image(pinnedTo: down.digest ?? ""), of: down.name)
    }
    for (image, service) in named {
      for name in (try? ImageReference(image))?.storedNames ?? [] { users[name] = min(users[name] ?? service, service) }
    }
    // A build also has the name in its service's `image` key, which is needed for as long as the build is.
    let others = view.images.filter { !$0.isReplaced && !$0.name.hasPrefix("localhost/") }
    for build in view.images {
      guard let name = BuildName(build.id.rawValue), let service = users[build.id.rawValue] else { continue }
      for other in others where !other.digests.isDisjoint(with: build.digests) && name.isMarked(for: other.id.rawValue)
      {
        users[other.id.rawValue] = users[other.id.rawValue] ?? service
      }
    }
  }

  package func user(of image: String) -> String? { users[image] }
}
