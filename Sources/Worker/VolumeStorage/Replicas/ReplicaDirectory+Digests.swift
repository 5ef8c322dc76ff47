import ClusterModel
package import Foundation

extension ReplicaDirectory {
  private var checkedFile: String { "\(path)/checked" }

  /// Whether both trees hold the present copy.
  package var hasSpare: Bool { manifest.copy?.trees.count == ReplicaManifest.Tree.allCases.count }

  /// The digests of what has arrived.
  /// - Parameter includesSpare: an entry that the spare tree does not have alike counts as missing.
  package func digests(_ request: DigestRequest, of id: String, includesSpare: Bool) async throws -> [Data] {
    guard type(of: id, in: .incoming) != nil else { return request.paths.map { _ in Data() } }
    let digests = try await request.digests(of: try data(of: id, in: .incoming), toleratesDamage: true)
    guard includesSpare, type(of: id, in: .spare) != nil else { return digests }
    let spare = try data(of: id, in: .spare)
    let others = try await request.digests(of: spare, toleratesDamage: true)
    // So that the spare tree is compared by content when it is next updated.
    if others != digests { unlink(CopyIndex.file(ofCopyAt: spare.path)) }
    return zip(digests, others).map { $0 == $1 ? $0 : Data() }
  }

  /// Compares the entries that have changed in either tree, before the spare one becomes the only whole copy.
  func checkSpare(of contents: ReplicaContents) async throws {
    let known = SentIndex(file: checkedFile)?.fingerprints ?? []
    var equal: Set<UInt64> = []
    for (id, member) in contents.members where member.sizeBytes != nil {
      var changed: [Data] = []
      for tree in ReplicaManifest.Tree.allCases {
        let scan = try await TreeScan.run(on: try data(of: id, in: tree), id: id, isLive: false, sent: known)
        changed += scan.batches().flatMap(\.request.paths)
        equal.formUnion(scan.fingerprints)
      }
      let request = DigestRequest(paths: changed.distinct(by: \.self), readsDisk: false, isIdle: false)
      guard let index = try await digests(request, of: id, includesSpare: true).firstIndex(of: Data()) else { continue }
      let name = OriginalData(ownPath: path, name: member.name).name(of: request.paths[index])
      throw WarrenError(
        .failedPrecondition, "\(name.quoted) differs between the standby's two trees; check the disk of that node")
    }
    // Without it the next check only takes longer.
    try? await onOwnThread { [equal] in try SentIndex(equal, token: 0).write(to: checkedFile) }
  }

  private func data(of id: String, in tree: ReplicaManifest.Tree) throws -> OriginalData {
    OriginalData(ownPath: "\(try directory(of: id, in: tree))/data", name: "the standby")
  }
}
