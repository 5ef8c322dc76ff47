import ClusterModel
import ClusterSecurity
package import ClusterStore
package import ManagerCore
import SwiftProtobuf
package import WarrenProto

/// Keeps the files that a stack was last deployed from. They are sealed, because they may hold passwords.
package enum ProjectFiles {
  /// The extra bytes allowed for file names, including the names of files whose content was omitted.
  private static let mostOverhead = 64 << 10

  static func keep(
    _ files: Warren_V1_ProjectFiles, ofStack name: String, sealer: SecretSealer, in transaction: inout StoreTransaction
  ) throws {
    guard !files.files.isEmpty, var stack = transaction.view.stack(name), let keys = try? sealer.keys() else { return }
    let bytes: [UInt8] = try files.serializedBytes()
    guard bytes.count <= ClusterStack.mostFileBytes + mostOverhead else {
      throw WarrenError.invalid("the project's files are too large", "at most 128 KiB are kept", "send fewer")
    }
    if (try? keys.open(stack.sealedFiles, for: .projectFiles(of: name))) != bytes {
      stack.sealedFiles = try keys.shared(in: transaction.view).seal(bytes, for: .projectFiles(of: name))
    }
    stack.filesDeploy = stack.deploys.last ?? 0
    try transaction.put(stack)
  }

  /// Gives the services the labels by which scripts find a project's directory. As in Compose, a deploy that leaves a
  /// service unchanged leaves its labels too.
  static func label(_ ids: [ServiceID], with files: Warren_V1_ProjectFiles, in transaction: inout StoreTransaction)
    throws
  {
    let paths = files.composeFiles.map { $0.hasPrefix("/") ? $0 : "\(files.directory)/\($0)".normalisedPath }
    let labels = [
      "com.docker.compose.project.working_dir": files.directory,
      "com.docker.compose.project.config_files": paths.joined(separator: ","),
    ]
    guard !files.directory.isEmpty, labels.values.allSatisfy({ $0.utf8.count <= 4096 }) else { return }
    for var service in ids.compactMap(transaction.view.service) where service.projectLabels != labels {
      guard service.projectLabels.isEmpty || transaction.base.service(service.id)?.spec != service.spec else {
        continue
      }
      service.projectLabels = labels
      try transaction.put(service)
    }
  }

  package static func files(
    ofStack name: String, sealer: SecretSealer, in view: StoreView
  ) throws -> Warren_V1_GetStackFilesResponse {
    let stack = try view.findStack(name)
    if stack.sealedFiles.isEmpty {
      throw WarrenError(.notFound, "no files of stack \(name) are kept; deploy it once with this version of Warren")
    }
    let bytes = try sealer.keys().open(stack.sealedFiles, for: .projectFiles(of: stack.name))
    return try .with {
      $0.files = try Warren_V1_ProjectFiles(serializedBytes: bytes)
      $0.deploy = stack.filesDeploy
      $0.currentDeploy = stack.deploys.last ?? 0
    }
  }
}
