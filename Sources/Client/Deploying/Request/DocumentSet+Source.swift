import ClusterModel
import Foundation
package import Manifests
import ProgramSupport

extension DocumentSet {
  /// More inputs than this are recorded as the whole checkout.
  private static let mostInputs = 256

  /// What `stack follow` needs to repeat a deploy of these documents; nil if their files are in no git checkout.
  func source(on node: NodeID) -> StackSource? {
    guard let checkout = GitCommit.checkout(containing: sourceFiles.directory.realPath),
      sourceFiles.composeFiles.allSatisfy(Self.canBeReadAgain)
    else { return nil }
    var source = StackSource(node: node, checkout: checkout, directory: sourceFiles.directory)
    source.composeFiles = sourceFiles.composeFiles
    source.environmentFiles = sourceFiles.environmentFiles.filter { $0 == "/dev/null" || Self.canBeReadAgain($0) }
    if sourceFiles.hasStatedProfiles { source.profiles = sourceFiles.profiles }
    source.inputs = inputs(in: checkout)
    source.variables = sourceFiles.setVariables.sorted()
    return source
  }

  /// The files, build contexts and mounts that are in the checkout, sorted.
  package func inputs(in checkout: String) -> [String] {
    let builds = services.compactMap(\.build).flatMap { build in
      [build.context] + build.arguments.compactMap { $0.wholeMatch(of: /--file=(.+)/).map { String($0.1) } }
    }
    // A `.env` that does not exist yet would be read once it does.
    let files = sourceFiles.files.map(\.path) + ["\(sourceFiles.directory)/.env"]
    let inputs = Self.places(of: files + builds, in: checkout) + services.flatMap { mounts(of: $0, in: checkout) }
    return Set(inputs).count > Self.mostInputs ? [checkout] : Set(inputs).sorted()
  }

  /// The paths in the checkout that the service mounts.
  package func mounts(of service: DeclaredService, in checkout: String) -> [String] {
    let paths = service.spec.task.container.mounts.compactMap { mount in
      mount.kind == .bind ? mount.source : volumes.first { $0.name == mount.source }?.hostPath
    }
    return Self.places(of: paths, in: checkout)
  }

  /// Where git would report a change of these paths: at a symbolic link itself, and at its target.
  private static func places(of paths: [String], in checkout: String) -> [String] {
    paths.filter { $0.hasPrefix("/") }.flatMap { path in
      let url = URL(filePath: path).standardized
      return ["\(url.deletingLastPathComponent().path.realPath)/\(url.lastPathComponent)", url.path.realPath]
    }
    .filter { $0.isWithin(checkout) }
  }

  /// False for standard input and pipes.
  private static func canBeReadAgain(_ path: String) -> Bool {
    var status = stat()
    return stat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFREG && !path.isWithin("/dev")
  }
}
