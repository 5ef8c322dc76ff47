import ClusterModel
import FileCopy
package import Foundation

extension ReplicaDirectory {
  private var checkedFile: String { "\(path)/checked" }

  /// Whether both the `incoming` tree and the `spare` tree hold the current copy.
  package var hasSpare: Bool { manifest.copy?.trees.count == ReplicaManifest.Tree.allCases.count }

  /// The digests of entries in the incoming tree.
  /// - Parameter includesSpare: whether to check the spare tree too. An entry that differs there is reported as
  ///   missing.
  package func digests(_ request: DigestRequest, of id: String, includesSpare: Bool) async throws -> [Data] {
    guard type(of: id, in: .incoming) != nil else { return request.paths.map { _ in Data() } }
    let digests = try await request.digests(of: try data(of: id, in: .incoming), toleratesDamage: true)
    if notes.hasPending {
      for (version, digest) in zip(try await versions(of: request.paths, in: id), digests) where !digest.isEmpty {
        if let version { notes.add(TransferNotes.Proof(version: version, key: request.key, digest: digest)) }
      }
    }
    guard includesSpare, type(of: id, in: .spare) != nil else { return digests }
    let spare = try data(of: id, in: .spare)
    let others = try await request.digests(of: spare, toleratesDamage: true)
    // Drop the spare tree's index, so that its next update compares by content.
    if others != digests { unlink(CopyIndex.file(ofCopyAt: spare.path)) }
    return zip(digests, others).map { $0 == $1 ? $0 : Data() }
  }

  /// Checks that the `spare` tree matches the `incoming` tree. This runs before a transfer overwrites `incoming`, when
  /// `spare` becomes the only complete copy. Only entries that have changed in either tree are compared.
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
      let unproven = try await notProvenInSpare(changed.distinct(by: \.self), of: id)
      let request = DigestRequest(paths: unproven, readsDisk: false, isIdle: false)
      guard let index = try await digests(request, of: id, includesSpare: true).firstIndex(of: Data()) else { continue }
      let name = OriginalData(ownPath: path, name: member.name).name(of: request.paths[index])
      throw WarrenError(
        .failedPrecondition, "\(name.quoted) differs between the standby's two trees; check the disk of that node")
    }
    // Ignore a failed write: without this file the next check only takes longer.
    try? await onOwnThread { [equal] in try SentIndex(equal, token: 0).write(to: checkedFile) }
  }

  /// Returns the paths that must still be compared between the two trees. A file is exempt if its copy in `spare`
  /// matches a digest that the primary has already confirmed.
  private func notProvenInSpare(_ paths: [Data], of id: String) async throws -> [Data] {
    guard notes.hasCommitted else { return paths }
    var rest: [Data] = []
    for (path, version) in zip(paths, try await versions(of: paths, in: id)) {
      if let proof = version.flatMap(notes.committed)?.proof {
        let request = DigestRequest(key: proof.key, paths: [path], readsDisk: false, isIdle: false)
        if try await request.digests(of: try data(of: id, in: .spare), toleratesDamage: true) == [proof.digest] {
          continue
        }
      }
      rest.append(path)
    }
    return rest
  }

  /// The versions of entries in `incoming`; nil for an entry that cannot be read.
  private func versions(of paths: [Data], in id: String) async throws -> [FileStamp.Version?] {
    let tree = try data(of: id, in: .incoming)
    return try await onOwnThread {
      var entries = TreeEntries(try tree.open())
      return paths.map { path in try? entries.entry(at: path).map { try FileStamp($0).version } }
    }
  }

  private func data(of id: String, in tree: ReplicaManifest.Tree) throws -> OriginalData {
    OriginalData(ownPath: "\(try directory(of: id, in: tree))/data", name: "the standby")
  }
}
