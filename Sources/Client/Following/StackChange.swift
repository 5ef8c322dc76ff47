import ClientKit
import ClusterModel
import Deploying
import Foundation
import Manifests
import WarrenAPI

/// A commit's changes to one stack's live files, and the checks that precede them.
struct StackChange {
  private static let lfsPointer = Data("version https://git-lfs.github.com/spec/".utf8)

  /// The pending paths that change with this stack's deploy.
  let paths: Set<String>
  /// The paths that the stack's containers would see change, and that other running stacks use, by stack.
  let shared: [String: [String]]
  /// The paths of which the stack's containers may hold another version.
  let changed: Set<String>

  private let inputs: [String]
  private let survey: StackSurvey
  private let export: String

  /// - Parameter others: the other running stacks.
  init(
    of stack: FollowSite.Stack, to set: DocumentSet, changed: Set<String>, beside others: [FollowSite.Stack],
    _ survey: StackSurvey, export: String
  ) {
    self.survey = survey
    self.export = export
    let inputs = set.inputs(in: stack.source.checkout)
    let built = set.buildInputs(in: stack.source.checkout)
    let live = inputs.filter { !built.contains($0) } + stack.wrapperFiles
    let pending = survey.tree.pending.keys
    let used = pending.filter { stack.uses($0) || live.contains(where: $0.overlaps) }
    // A build has read the export, so its files can wait for the other stacks that have them too.
    let onlyBuilt = pending.filter { path in
      built.contains(where: path.overlaps) && !others.contains { $0.claims(path) }
    }
    self.inputs = inputs
    self.changed = changed.union(used)
    paths = Set(used + onlyBuilt)
    shared = others.indexed(by: \.name).mapValues { used.filter($0.uses).sorted() }.filter { !$0.value.isEmpty }
  }

  /// The submodules of the commit that contain one of the paths, or lie below one.
  static func submodules(at paths: [String], in tree: LiveTree) -> [String: Git.Entry] {
    tree.tracked.filter { $0.value.isSubmodule && paths.contains(where: $0.key.overlaps) }
  }

  /// - Throws: if a changed file is only LFS's pointer to its content.
  func requireWholeFiles() throws(WarrenError) {
    for path in changed.sorted() where survey.tracked.contains(path) && inputs.contains(where: path.isWithin) {
      let name = survey.git.checkout.name(of: path)
      guard let item = LocalTree.Item.entry(at: "\(export)/\(name)"), item.isFile, item.status.st_size < 1024,
        FileManager.default.contents(atPath: item.location)?.starts(with: Self.lfsPointer) == true
      else { continue }
      throw WarrenError(
        .failedPrecondition,
        "git has only a pointer to \(name), which is in LFS; install git-lfs, and check that it reaches its server",
        reason: .outage)
    }
  }

  /// Checks the live files, and their copies on other nodes. Tells `consent` what the change would destroy.
  func inspect(
    _ mounts: [ChangedMount], _ consent: inout Consent, _ site: FollowSite
  ) async throws -> LiveTree.Inspection {
    let inspection = try await survey.tree.inspect(paths, from: export) { path in
      survey.access.writer(of: path) ?? mounts.first { $0.isWritable && $0.paths.contains(path) }?.service
    }
    consent.obstacles += inspection.obstacles.filter { !$0.yieldsToConsent }.map(\.reason)
    consent.fileReasons += inspection.obstacles.filter(\.yieldsToConsent).map(\.reason)
    let overlay = survey.tree.overlay(changing: paths, from: export)
    for mount in mounts {
      consent.fileReasons += try await mount.conflicts(in: overlay, site.client, site.settings).map {
        "the commit changes \(survey.git.checkout.name(of: $0)), and so has service \(mount.service) in its copy"
      }
    }
    return inspection
  }
}
