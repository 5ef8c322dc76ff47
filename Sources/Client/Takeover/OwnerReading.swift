import ClusterModel
import Foundation
import Manifests
import ProgramSupport

/// Reads a project's files with the environment of the user who started the project in Docker.
///
/// A takeover runs as root, so its own `HOME` and `USER` are wrong for `~`, `$HOME` and `$USER` in the files. Docker
/// does not record that user's environment either. So the files are read once for each possible home directory, and the
/// result that best matches the containers' mounts and variables is used.
struct OwnerReading {
  let documents: DocumentSet
  /// The home directory that was chosen; nil if the files use no home directory, or if it is the caller's home.
  let foreignHome: String?

  private static let userVariables = ["HOME", "USER", "LOGNAME"]

  init(_ stack: String, _ sources: [DocumentSource], _ reader: DocumentReader, in server: DockerServer) throws {
    let directory = reader.projectDirectory ?? sources.first?.directory ?? "/"
    var fromFiles = reader
    fromFiles.projectDirectory = directory
    fromFiles.environment = { _ in nil }
    var stated: [String: String] = [:]
    for name in Self.userVariables { stated[name] = try? fromFiles.setting(name) }
    var usesHome = false
    func read(home: String) throws -> DocumentSet {
      var own = reader
      own.environment = { name in
        // Files use $PWD for the directory in which Compose was run.
        if name == "PWD" { return directory }
        guard Self.userVariables.contains(name) else { return reader.environment(name) }
        usesHome = true
        return name == "HOME" ? home : stated[name] ?? Self.owner(of: home)?.name
      }
      return try own.readStack(stack, from: sources)
    }
    let likely = stated["HOME"] ?? Self.owner(of: directory)?.home ?? "/root"
    let first = Result { try read(home: likely) }
    var best = (try? first.get()).map { (home: likely, documents: $0) }
    for home in Self.possibleHomes(of: stack, in: server, directory: directory) where usesHome && home != likely {
      guard let documents = try? read(home: home) else { continue }
      let score = best.map { Self.agreement(of: $0.documents, with: server) } ?? -1
      if Self.agreement(of: documents, with: server) > score { best = (home, documents) }
    }
    documents = try best?.documents ?? first.get()
    foreignHome = usesHome && best?.home != reader.environment("HOME") ? best?.home : nil
  }

  /// Returns the possible home directories: the project's directory, each path in its containers' bind mounts and
  /// variables, and the ancestors of all these. Paths that do not exist are left out.
  private static func possibleHomes(of stack: String, in server: DockerServer, directory: String) -> [String] {
    let paths = server.containers(of: stack).flatMap { container in
      container.mounts.filter { $0.type == "bind" }.compactMap(\.source)
        + server.detail(container.id)["Config"]["Env"].texts.map(\.keyAndValue.value).filter { $0.hasPrefix("/") }
    }
    let all = ([directory] + paths).flatMap { path in
      let parts = path.split(separator: "/")
      return parts.indices.reversed().map { "/" + parts[...$0].joined(separator: "/") }
    }
    return all.distinct(by: \.self).filter(\.isExistingPath)
  }

  /// Counts the mounts and variables that are the same in the files and in Docker's containers.
  private static func agreement(of documents: DocumentSet, with server: DockerServer) -> Int {
    documents.services.map(\.spec).reduce(0) { count, spec in
      guard let container = server.containers.first(where: { $0.serviceName == spec.name }) else { return count }
      let variables = server.detail(container.id)["Config"]["Env"].texts
      let mounts = container.mounts.count { spec.task.container.mount(at: $0.target)?.source == $0.source }
      return count + mounts + spec.task.container.env.count(where: variables.contains)
    }
  }

  private static func owner(of path: String) -> (name: String, home: String)? {
    var status = stat()
    guard stat(path, &status) == 0, let user = getpwuid(status.st_uid)?.pointee else { return nil }
    return (String(cString: user.pw_name), String(cString: user.pw_dir))
  }
}
