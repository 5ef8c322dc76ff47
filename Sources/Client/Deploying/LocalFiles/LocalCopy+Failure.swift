import ClusterModel

extension LocalCopy {
  /// Returns a warning that local file changes could not be uploaded to the volume.
  /// - Throws: if the user demanded the upload with `--use-local`, which makes the failure fatal.
  func warning(for error: WarrenError, isDryRun: Bool) throws(WarrenError) -> String {
    let paths = roots.map(\.path.origin.path).joined(separator: ", ")
    let text = "\(paths): local changes \(isDryRun ? "would not be" : "were not") sent to volume \(volume.name)"
    if forcedParts.isEmpty { return "\(text); \(error.message)" }
    throw WarrenError(error.code, "\(text), and --use-local requires them; no service was changed; \(error.message)")
  }

  /// Throws if a `--use-local` path is inside a directory that has a sync conflict. Such a directory holds a database
  /// and is uploaded only as a whole, so `--use-local` cannot overwrite just a part of it.
  func requireForcedParts(outside conflicts: [String]) throws(WarrenError) {
    for part in forcedParts {
      let above = part.subpath.treePaths
      guard let conflict = conflicts.first(where: { above.contains($0 == "." ? "" : $0) }),
        let root = roots.first(where: { above.contains($0.subpath) })
      else { continue }
      throw WarrenError(
        .failedPrecondition,
        "\(part.path.origin.path) is sent only together with \(conflict.quoted), which the cluster may have changed; "
          + "to move the cluster's versions to the trash, deploy with --use-local \(root.path.origin.path.shellWord)")
    }
  }
}
