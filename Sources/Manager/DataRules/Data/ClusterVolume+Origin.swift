package import ClusterModel

extension ClusterVolume {
  /// Infers the relative path behind a volume name like `shop_data-1a2b3c4d`, by comparing the hashes of likely paths.
  /// Neither the records nor the directories of 0.2.0 have that path.
  package func guessedOrigin(isMountedAsCopy: Bool) -> Origin? {
    let stack = labels[ServiceSpec.stackLabel]
    guard let project = stack ?? name.firstIndex(of: "_").map({ String(name[..<$0]) }), name.hasPrefix("\(project)_"),
      let base = name.dropFirst(project.count + 1).wholeMatch(of: /(.+)-[0-9a-f]{8}/)?.1
    else { return nil }
    let proven = ["./\(base)", "./.\(base)", "../\(base)", "."].map { Origin(project: project, path: $0) }
    return proven.first { $0.name == name } ?? (isMountedAsCopy ? Origin(project: project, path: "") : nil)
  }
}
