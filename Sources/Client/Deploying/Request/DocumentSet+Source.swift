package import ClusterModel
import Crypto
import Foundation
package import Manifests
import ProgramSupport

extension DocumentSet {
  /// More inputs than this are recorded as the whole checkout.
  private static let mostInputs = 256

  /// What `stack follow` needs to repeat a deploy of these documents; nil if their files are in no git checkout.
  package func source(on node: NodeID) -> StackSource? {
    guard let checkout = GitCommit.checkout(containing: sourceFiles.directory.realPath),
      sourceFiles.composeFiles.allSatisfy(canBeReadAgain)
    else { return nil }
    var source = StackSource(node: node, checkout: checkout, directory: sourceFiles.directory)
    source.composeFiles = sourceFiles.composeFiles
    source.environmentFiles = sourceFiles.environmentFiles.filter { $0 == "/dev/null" || canBeReadAgain($0) }
    if sourceFiles.hasStatedProfiles { source.profiles = sourceFiles.profiles }
    source.inputs = inputs(in: checkout)
    source.buildInputs = buildInputs(in: checkout)
    source.variables = sourceFiles.setVariables.sorted()
    source.missingVariables = sourceFiles.missingVariables.sorted()
    source.digests = Dictionary(sourceFiles.files.map { ($0.path, StackSource.digest(of: $0.data)) }) { $1 }
    return source
  }

  /// The files, build contexts and mounts that are in the checkout, sorted.
  package func inputs(in checkout: String) -> [String] {
    let inputs = Set(liveInputs(in: checkout) + builtPaths(in: checkout))
    return inputs.count > Self.mostInputs ? [checkout] : inputs.sorted()
  }

  /// The members of `inputs` that only builds read.
  package func buildInputs(in checkout: String) -> [String] {
    Set(builtPaths(in: checkout)).intersection(inputs(in: checkout)).subtracting(liveInputs(in: checkout)).sorted()
  }

  /// The paths in the checkout that the service mounts.
  package func mounts(of service: DeclaredService, in checkout: String) -> [String] {
    places(of: service.spec.task.container.mounts.compactMap(hostPath), in: checkout)
  }

  /// The path that a bind mount, or a volume with `o=bind`, refers to.
  package func hostPath(of mount: Mount) -> String? {
    if mount.kind == .bind { return mount.source }
    return volumes.first { $0.name == mount.source }?.hostPath.map { "\($0)/\(mount.subpath)".normalisedPath }
  }

  private func liveInputs(in checkout: String) -> [String] {
    // A `.env` that does not exist yet would be read once it does.
    let files = sourceFiles.files.map(\.path) + ["\(sourceFiles.directory)/.env"]
    return places(of: files, in: checkout) + services.flatMap { mounts(of: $0, in: checkout) }
  }

  private func builtPaths(in checkout: String) -> [String] {
    places(of: services.compactMap(\.build).flatMap(\.paths), in: checkout)
  }

  /// Where git would report a change of these paths: at each symbolic link on the way, and at the target.
  private func places(of paths: [String], in checkout: String) -> [String] {
    paths.filter { $0.hasPrefix("/") }.flatMap(overlay.trace).filter { $0.isWithin(checkout) }
  }

  /// False for standard input and pipes.
  private func canBeReadAgain(_ path: String) -> Bool {
    var status = stat()
    return stat(overlay.location(of: path), &status) == 0 && status.st_mode & S_IFMT == S_IFREG
      && !path.isWithin("/dev")
  }
}

extension StackSource {
  /// The entry of `digests` for a file with these bytes.
  package static func digest(of bytes: [UInt8]) -> String { Data(SHA256.hash(data: bytes)).base64EncodedString() }
}
