import ClusterModel
import Foundation
import Manifests
import ProgramSupport

/// A piece of a service's configuration that may name addresses.
struct SettingText {
  /// The text's location for messages, such as `variable UP`.
  let place: String
  let text: String
  /// Whether the text is a file, whose lines are numbered and may be comments.
  var isFile = false

  private static let mostFileBytes = 128 << 10
  /// The size limit for searching a file that has no extension and is in a writable path. Such a file is more likely to
  /// be data than configuration.
  private static let mostWritableFileBytes = 16 << 10
  /// The most entries that are searched in one mount, which may be a whole media library.
  private static let mostEntries = 1000
  private static let configurationEndings: Set<Substring> = [
    "cfg", "cnf", "conf", "config", "env", "ini", "js", "json", "php", "properties", "py", "rb", "sh", "template",
    "toml",
    "xml", "yaml", "yml",
  ]

  static func all(of service: DeclaredService, in project: DockerProject) -> [SettingText] {
    let task = service.spec.task
    let container = project.containers(of: service).first
    let image = project.server.detail(container?.imageID ?? "")["Config"]
    let variables = (task.container.env + image["Env"].texts).map(\.keyAndValue).distinct(by: \.key)
    let labels = service.spec.labels.merging(task.container.labels) { $1 }.sorted(on: \.key)
    var lists = [
      ("the command", (task.container.entrypoint ?? []) + task.container.args), ("ports", task.ports.map(\.hostIP)),
      ("extra_hosts", task.container.options.extraHosts), ("dns", task.container.options.dns),
    ]
    if case .exec(let command)? = task.readiness?.probe { lists.append(("the health check", command)) }
    let secrets = task.container.secretReferences.map(\.reference).compactMap { reference in
      project.documents.secrets.first { $0.name == reference.name }.flatMap { file(reference.target, $0.data) }
    }
    return variables.map { SettingText(place: "variable \($0.key)", text: $0.value) }
      + labels.map { SettingText(place: "label \($0.key)", text: $0.value) }
      + lists.map { SettingText(place: $0, text: $1.joined(separator: " ")) } + secrets
      + (container?.mounts ?? []).flatMap { files(in: $0, of: project) }
  }

  private static func files(in mount: DockerContainer.Mount, of project: DockerProject) -> [SettingText] {
    let bind = Mount(kind: .bind, source: mount.source ?? "/", target: mount.target).dataPath
    let volume = project.server.volume(mount.volume).map { VolumeOptions($0.options ?? [:]).boundPath ?? $0.mountpoint }
    // Skip Docker's data directory and the Compose files. They name Docker's addresses, but do not configure a program.
    let isOfDocker = bind?.realPath.overlaps(path: project.server.root.realPath) == true
    guard let top = mount.type == "bind" ? (isOfDocker ? nil : bind) : volume else { return [] }
    let ownFiles = project.documents.sourceFiles.files.map(\.path)
    let mostBareBytes = !mount.isWritable ? mostFileBytes : mount.type == "bind" ? mostWritableFileBytes : 0
    return paths(below: top, mostBareBytes: mostBareBytes).filter { !ownFiles.contains($0) }.compactMap { path in
      (try? InputFile.read(path, upTo: mostFileBytes)).flatMap { file(path, $0) }
    }
  }

  /// Finds small files that look like configuration, breadth first. Logs and data are skipped, because they are full of
  /// clients' addresses.
  /// - Parameter mostBareBytes: the size limit for a file without an extension.
  private static func paths(below top: String, mostBareBytes: Int) -> [String] {
    var queue = [top]
    var found: [String] = []
    var index = 0
    while index < queue.count {
      let path = queue[index]
      index += 1
      let words = (path.split(separator: "/").last ?? "").lowercased().split(separator: ".")
      var status = stat()
      guard !words.contains("log"), !words.contains("logs"),
        (path == top ? stat(path, &status) : lstat(path, &status)) == 0
      else { continue }
      if status.st_mode & S_IFMT == S_IFDIR, queue.count < mostEntries {
        let names = (try? FileManager.default.contentsOfDirectory(atPath: path)) ?? []
        queue += names.sorted().prefix(mostEntries - queue.count).map { "\(path)/\($0)" }
      } else if status.st_mode & S_IFMT == S_IFREG, status.st_size <= mostFileBytes {
        let isNamedSo = configurationEndings.contains(words.last ?? "") || words == ["caddyfile"]
        if path == top || isNamedSo || words.count == 1 && status.st_size <= mostBareBytes { found.append(path) }
      }
    }
    return found
  }

  private static func file(_ path: String, _ data: [UInt8]) -> SettingText? {
    let text = String(decoding: data, as: UTF8.self)
    return strlen(text) < data.count ? nil : SettingText(place: path, text: text, isFile: true)
  }
}
