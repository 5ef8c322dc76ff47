import ClusterModel
import ClusterSecurity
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
    let sources: [DocumentSource]
    var newFile: (path: String, text: String)?
    if let labelled, !labelled.composeFiles.isEmpty {
      sources = try ApplyFiles.read(labelled.composeFiles)
      reader.projectDirectory = labelled.projectDirectory
      reader.environmentFiles = labelled.environmentFiles
    } else if path.isExistingPath {
      sources = try ApplyFiles.read([path])
    } else {
      let text = try ComposeWriter.text(of: stack, in: server)
      sources = [DocumentSource(name: path, directory: ApplyFiles.directory(of: path), text: text)]
      newFile = (path, text)
    }
    // Files use $PWD for the directory in which Compose was run.
    let projectDirectory = reader.projectDirectory ?? sources.first?.directory
    let environment = reader.environment
    reader.environment = { $0 == "PWD" ? projectDirectory : environment($0) }
    self.init(request: DeployRequest(documents: try reader.readStack(stack, from: sources)), newFile: newFile)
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
