import ClusterModel
import ClusterSecurity
import CommandKit
package import Deploying
import Foundation
import Manifests
import ProgramSupport

/// The Compose files from which one stack is deployed.
package struct ProjectSource {
  package var request: DeployRequest
  /// The Compose file that the takeover writes if Docker's containers have none.
  var newFile: (path: String, text: String)?
  /// Whether to start a project that has nothing running in Docker. True for `up`, false for `warren takeover`.
  var startsIdleProject = false
  /// The home directory that the files were read with; nil if they use none, or if it is the caller's home.
  var foreignHome: String?

  var stack: String { request.documents.stack ?? "" }
}

extension ProjectSource {
  /// Reads the Compose files listed in the containers' labels, or else the files in `directory/STACK`. If neither
  /// exist, generates a Compose file from the containers.
  package init(finding stack: String, in server: DockerServer, orIn directory: String) throws {
    let containers = server.containers(of: stack)
    var reader = DocumentReader.system
    reader.namedServices = containers.map(\.service)
    // Use the longest list of files. When the user adds a `-f` file, Compose re-creates only the affected containers,
    // so the labels of the others still have the old, shorter list.
    let labelled = containers.filter { $0.project != nil && $0.composeFiles.allSatisfy(\.isExistingPath) }
      .max { ($0.composeFiles.count, $0.startedAt) < ($1.composeFiles.count, $1.startedAt) }
    if let labelled, !labelled.composeFiles.isEmpty {
      reader.projectDirectory = labelled.projectDirectory
      reader.environmentFiles = labelled.environmentFiles
      try self.init(stack, try ApplyFiles.read(labelled.composeFiles), reader, in: server)
      return
    }
    let place = "\(directory)/\(stack)"
    let names = ((try? FileManager.default.contentsOfDirectory(atPath: place)) ?? []).sorted()
    guard let other = names.first(where: { $0.wholeMatch(of: /.*compose.*\.ya?ml/) != nil }) else {
      try self.init(describing: stack, in: server, as: "\(place)/compose.yaml", reader)
      return
    }
    // The directory already has a Compose file, which a generated file would replace or be merged with. So use the
    // existing file, and refuse it unless it describes Docker's containers.
    let refusal = WarrenError(
      .alreadyExists,
      "\(place)/\(other) exists, and does not describe Docker's \(stack); nothing was changed; "
        + "name another place for the new file with --directory")
    reader.projectDirectory = place
    var finder = reader
    finder.environment = { _ in nil }
    finder.environmentFiles = ["/dev/null"]
    guard let files = try? finder.defaultComposeFiles(), files.first.map(ApplyFiles.directory(of:)) == place else {
      throw refusal
    }
    try self.init(stack, try ApplyFiles.read(files), reader, in: server)
    let services = request.documents.services.map(\.spec.name)
    guard containers.contains(where: { services.contains($0.serviceName) }) else { throw refusal }
  }

  private init(_ stack: String, _ sources: [DocumentSource], _ reader: DocumentReader, in server: DockerServer) throws {
    let reading = try OwnerReading(stack, sources, reader, in: server)
    self.init(request: DeployRequest(documents: reading.documents), foreignHome: reading.foreignHome)
  }

  /// Reads the files of a Swarm's stack. Like Swarm, the takeover runs their images, and builds nothing.
  package init(ofSwarm stack: String, files: [String]) throws {
    self.init(
      request: DeployRequest(documents: try DocumentReader.system.readStack(stack, from: ApplyFiles.read(files))))
    request.comparesWithSwarm = false
    for index in request.documents.services.indices { request.documents.services[index].build = nil }
  }

  /// Reads the files again if Docker's containers were created by a user with a different home directory.
  func readAsItsOwner(in server: DockerServer) -> ProjectSource {
    let files = request.documents.sourceFiles
    var reader = DocumentReader.system
    reader.projectDirectory = files.directory
    reader.environmentFiles = files.environmentFiles
    reader.profiles = files.profiles
    let texts = files.composeFiles.compactMap { path in files.files.first { $0.path == path } }
    let sources = texts.map {
      DocumentSource(name: $0.path, directory: files.directory, text: String(decoding: $0.data, as: UTF8.self))
    }
    guard !server.containers(of: stack).isEmpty, let reading = try? OwnerReading(stack, sources, reader, in: server),
      reading.foreignHome != nil
    else { return self }
    var source = self
    source.foreignHome = reading.foreignHome
    source.request.documents = reading.documents
    // Keep the services' modes from the first reading, because the caller has already applied `--scale` to them.
    let modes = request.documents.services.map(\.spec).indexed(by: \.name).mapValues(\.mode)
    for (index, spec) in reading.documents.services.map(\.spec).enumerated() {
      source.request.documents.services[index].spec.mode = modes[spec.name] ?? spec.mode
    }
    return source
  }

  /// Generates a Compose file from the containers. Errors name the containers, as the file has not been written yet.
  private init(describing stack: String, in server: DockerServer, as path: String, _ reader: DocumentReader) throws {
    func refusal(_ reason: String) -> WarrenError {
      WarrenError(.failedPrecondition, "Docker's \(stack) cannot become a stack; nothing was changed; \(reason)")
    }
    for container in server.containers(of: stack) {
      guard let owner = server.networkOwner(of: container), owner.stack != stack else { continue }
      throw refusal("it uses the network of \(owner.name); run both from one Compose file first")
    }
    let text = try ComposeWriter.text(of: stack, in: server)
    let source = DocumentSource(name: path, directory: ApplyFiles.directory(of: path), text: text)
    do {
      self.init(request: DeployRequest(documents: try reader.readStack(stack, from: [source])), newFile: (path, text))
    } catch let error as DocumentError { throw refusal(error.message) }
  }

  /// Reports the settings that Warren does not support, and throws unless they are to be ignored.
  package mutating func check(ignoringUnsupported ignores: Bool) throws {
    request.ignoresUnsupported = ignores
    guard newFile != nil else { return try request.check() }
    // Leave out positions: line numbers in a file that has not been written would tell the user nothing.
    let documents = request.documents
    let remarks = documents.notes + documents.warnings + (ignores ? documents.unsupported : [])
    Terminal.warnings(remarks.map { "\(stack): \($0.message)" })
    guard !ignores, let first = documents.unsupported.first else { return }
    throw WarrenError(
      .invalidArgument,
      "Docker's \(stack) has a setting that would be lost: \(first.message); nothing was changed; "
        + "take it over without that with --ignore-unsupported")
  }

  /// The line of the takeover plan that announces the generated file. The user's own files may exist without being
  /// found, because Compose 1 records relative paths but not their base directory.
  func newFileLine(in server: DockerServer) -> String? {
    guard let newFile else { return nil }
    let labels = server.containers(of: stack).compactMap { $0.labels["com.docker.compose.project.config_files"] }
    guard let files = labels.max(by: { $0.count < $1.count }), !files.isEmpty else {
      return "write \(newFile.path), since Docker's labels name no file"
    }
    return "write \(newFile.path), since not every file in Docker's labels was found (\(files)); to use your files "
      + "instead, run 'warren compose -p \(stack) -f FILE up -d --from-docker' with an -f for each"
  }

  /// Writes the generated file. It contains environment variables, so only its owner may read it. The owner is that of
  /// the enclosing directory rather than root, because the takeover runs under sudo.
  func writeNewFile() throws {
    guard let newFile else { return }
    let directory = ApplyFiles.directory(of: newFile.path)
    let manager = FileManager.default
    do {
      let parent = try manager.attributesOfItem(atPath: ApplyFiles.directory(of: directory))
      let owner = parent.filter { [.ownerAccountID, .groupOwnerAccountID].contains($0.key) }
      if !directory.isExistingPath {
        try manager.createDirectory(atPath: directory, withIntermediateDirectories: false, attributes: owner)
      }
      try PrivateFile(newFile.path).write(Array(newFile.text.utf8))
      try manager.setAttributes(owner, ofItemAtPath: newFile.path)
    } catch let error as CocoaError {
      throw WarrenError(
        .failedPrecondition,
        "cannot write \(newFile.path); \(error.localizedDescription); name another place with --directory")
    }
  }
}
