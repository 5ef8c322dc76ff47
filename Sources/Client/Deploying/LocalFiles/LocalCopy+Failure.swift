import ClusterModel

extension LocalCopy {
  /// Returns the warning for local changes that could not be sent.
  /// - Throws: an error instead, if `--use-local` requires those changes.
  func warning(for error: WarrenError, isDryRun: Bool) throws(WarrenError) -> String {
    let paths = roots.map(\.path.origin.path).joined(separator: ", ")
    let text = "\(paths): local changes \(isDryRun ? "would not be" : "were not") sent to volume \(volume.name)"
    if forcedParts.isEmpty { return "\(text); \(error.message)" }
    throw WarrenError(error.code, "\(text), and --use-local requires them; no service was changed; \(error.message)")
  }

  /// Throws if a `--use-local` path lies inside a conflicting directory. A database directory is sent only as a whole,
  /// so `--use-local` cannot force just a part of it.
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
