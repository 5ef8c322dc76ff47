package import ClusterModel
import Foundation

/// A bind mount of a Compose file whose source is a path on this machine.
package struct RelativePath {
  /// The index of the mount's service in the `DocumentSet`.
  package let service: Int
  package let serviceName: String
  /// The bind mount, with its source made absolute.
  package let mount: Mount
  let place: Place
  let project: ComposeProject?
  package var overlay = FileOverlay.none
  /// The source as written, such as `~/x`, if the cluster identifies the path by that spelling; otherwise nil.
  var homePath: String?
  /// Whether the cluster's record places this directory on a node other than this machine.
  var isOnOtherNode = false

  package var origin: ClusterVolume.Origin {
    homePath.map { .init(project: project?.name ?? "", path: $0) } ?? origin(of: mount.source)
  }

  /// Whether the path belongs to this project, and is in the project's directory.
  package func isInside(project name: String?) -> Bool {
    origin.project == name && !origin.path.hasPrefix("..") && !origin.path.hasPrefix("~")
  }

  package var isFile: Bool {
    var status = stat()
    return stat(overlay.location(of: mount.source), &status) == 0 && status.st_mode & S_IFMT != S_IFDIR
  }

  /// Whether the path is a file or a non-empty directory. An unreadable directory counts as non-empty, because it often
  /// holds a container's data.
  package var hasContent: Bool {
    // If the data is on another node, ignore placeholder files, which only keep the empty directory in Git.
    let placeholders: Set = isOnOtherNode ? [".gitkeep", ".keep", ".gitignore"] : []
    do {
      return try isFile || !placeholders.isSuperset(of: overlay.names(in: mount.source))
    } catch {
      return access(overlay.location(of: mount.source), F_OK) == 0 || errno == EACCES
    }
  }

  /// Returns the origin of an absolute path: its project, and its path relative to the project's directory.
  func origin(of path: String) -> ClusterVolume.Origin {
    let own = path.split(separator: "/")
    let base = (project?.directory ?? "").split(separator: "/")
    let shared = zip(own, base).prefix { $0 == $1 }.count
    let start: [Substring] = shared == base.count ? ["."] : base.dropFirst(shared).map { _ in ".." }
    return .init(project: project?.name ?? "", path: (start + own.dropFirst(shared)).joined(separator: "/"))
  }

  package func remark(_ text: String) -> DocumentError {
    DocumentError(place, "\(origin.path) of \(serviceName) \(text)")
  }
}

extension DocumentSet {
  package var relativePaths: [RelativePath] {
    services.enumerated().flatMap { index, service in
      service.spec.task.container.mounts.filter { service.localTargets.contains($0.target) }.map {
        RelativePath(
          service: index, serviceName: service.spec.name, mount: $0, place: service.place, project: service.project,
          overlay: overlay)
      }
    }
  }

  /// Finds the bind mount whose source is `text`, and returns that source as an absolute path. `text` may be spelled as
  /// in the Compose file, or relative to the working directory.
  package func source(named text: String, _ reader: DocumentReader = .system) -> String? {
    let paths = relativePaths
    let inProject = paths.first { reader.absolute("\($0.project?.directory ?? "")/\(text)") == $0.mount.source }
    if let inProject, !text.hasPrefix("/") { return inProject.mount.source }
    return paths.first { reader.absolute(text) == $0.mount.source }?.mount.source
  }

  /// Adds a note for each bind mount whose absolute source is inside the project's directory. A source such as
  /// `${PWD}/conf` refers to the node's file system, so a remote client does not send those files.
  package mutating func noteAbsolutePathsOfProject() {
    for (index, service) in services.enumerated() {
      guard let directory = service.project?.directory, directory != "/" else { continue }
      for mount in service.spec.task.container.mounts where !service.localTargets.contains(mount.target) {
        let path = RelativePath(
          service: index, serviceName: service.spec.name, mount: mount, place: service.place, project: service.project)
        guard mount.dataPath?.isWithin(directory) == true, path.hasContent else { continue }
        let text = "\(mount.source) of \(service.spec.name) is a path of its node, not of this machine"
        notes.append(DocumentError(service.place, "\(text); to send these files, write \(path.origin.path)"))
      }
    }
  }

  mutating func replace(_ path: RelativePath, with mounts: [Mount]) {
    let old = services[path.service].spec.task.container.mounts
    services[path.service].spec.task.container.mounts = old.flatMap { $0 == path.mount ? mounts : [$0] }
  }
}

extension String {
  /// This absolute path and the directories above it, from the root down.
  var enclosingPaths: [String] {
    split(separator: "/").reduce(into: ["/"]) { paths, name in
      paths.append((paths.count == 1 ? "" : paths[paths.count - 1]) + "/" + name)
    }
  }
}
