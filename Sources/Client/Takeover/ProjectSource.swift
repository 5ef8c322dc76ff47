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
  /// The file that the takeover writes, if Docker's containers have none.
  var newFile: (path: String, text: String)?
  /// `up` starts a project of which Docker runs nothing. `warren takeover` leaves it stopped.
  var startsIdleProject = false

  var stack: String { request.documents.stack ?? "" }
}

extension ProjectSource {
  /// Reads the files that Docker's labels name. Without them it takes `STACK/compose.yaml` in `directory`, and
  /// describes the containers if that does not exist either.
  package init(finding stack: String, in server: DockerServer, orIn directory: String) throws {
    let containers = server.containers(of: stack)
    var reader = DocumentReader.system
    reader.namedServices = containers.map(\.service)
    // Compose leaves a container alone if a further -f does not change it, so the longest list is the whole one.
    let labelled = containers.filter { $0.project != nil && $0.composeFiles.allSatisfy(\.isExistingPath) }
      .max { ($0.composeFiles.count, $0.startedAt) < ($1.composeFiles.count, $1.startedAt) }
    let path = "\(directory)/\(stack)/compose.yaml"
    if let labelled, !labelled.composeFiles.isEmpty {
      reader.projectDirectory = labelled.projectDirectory
      reader.environmentFiles = labelled.environmentFiles
      self.init(request: try Self.read(stack, try ApplyFiles.read(labelled.composeFiles), reader))
    } else if path.isExistingPath {
      self.init(request: try Self.read(stack, try ApplyFiles.read([path]), reader))
      let services = request.documents.services.map(\.spec.name)
      guard !containers.contains(where: { services.contains($0.serviceName) }) else { return }
      throw WarrenError(
        .alreadyExists,
        "\(path) exists, and does not describe Docker's \(stack); nothing was changed; "
          + "name another place for the new file with --directory")
    } else {
      try self.init(describing: stack, in: server, as: path, reader)
    }
  }

  /// Errors name the containers, because the file that they would point to has not been written.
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
      self.init(request: try Self.read(stack, [source], reader), newFile: (path, text))
    } catch let error as DocumentError { throw refusal(error.message) }
  }

  private static func read(_ stack: String, _ sources: [DocumentSource], _ reader: DocumentReader) throws
    -> DeployRequest
  {
    var reader = reader
    // Files use $PWD for the directory in which Compose was run.
    let directory = reader.projectDirectory ?? sources.first?.directory
    reader.environment = { [environment = reader.environment] in $0 == "PWD" ? directory : environment($0) }
    return DeployRequest(documents: try reader.readStack(stack, from: sources))
  }

  /// Reports what the files have that Warren does not support, and throws unless that is to be ignored.
  package mutating func check(ignoringUnsupported ignores: Bool) throws {
    request.ignoresUnsupported = ignores
    guard newFile != nil else { return try request.check() }
    // The lines of a file that has not been written would tell the user nothing.
    let documents = request.documents
    let remarks = documents.notes + documents.warnings + (ignores ? documents.unsupported : [])
    Terminal.warnings(remarks.map { "\(stack): \($0.message)" })
    guard !ignores, let first = documents.unsupported.first else { return }
    throw WarrenError(
      .invalidArgument,
      "Docker's \(stack) has a setting that would be lost: \(first.message); nothing was changed; "
        + "take it over without that with --ignore-unsupported")
  }

  /// Only its owner may read the file, because it has the container's variables. That is the owner of the directory
  /// above, and not root, who runs this through sudo.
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
