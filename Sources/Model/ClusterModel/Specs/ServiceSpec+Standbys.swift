extension ServiceSpec {
  /// The entry of `declinedStandbys` that stands for the whole service.
  package static let everyTarget = BackupPolicy.everyTarget

  /// Whether the service asks for a standby of any of its data.
  package var asksForStandby: Bool { !standbys.isEmpty || defaultStandby != nil }

  package var asksForWAL: Bool {
    standbys.values.contains(where: \.wal.isRequired) || defaultStandby?.wal.isRequired == true
  }

  /// See `StandbyPolicy.withFormerDefault`.
  package var withFormerStandbyDefault: ServiceSpec {
    var spec = self
    spec.standbys = standbys.mapValues(\.withFormerDefault)
    spec.defaultStandby = defaultStandby?.withFormerDefault
    return spec
  }

  /// The default policy, if it applies to the data at `target`: that data has no policy of its own, does not decline,
  /// and is not disposable.
  package func defaultStandby(at target: String) -> StandbyPolicy? {
    guard defaultStandby != nil, standbys[target.normalisedPath] == nil else { return nil }
    return declinesStandby(at: target) || isDisposable(at: target) ? nil : defaultStandby
  }

  /// Whether the owner has accepted the risk of running without a standby, by writing `standby: false`. A missing key
  /// accepts nothing.
  ///
  /// - Parameter target: the path of a volume or mount in the container. The most specific key decides: that of the
  ///   mount or volume, then the service's, then the file's. Nil asks about the service as a whole. It declines if no
  ///   mount asks for a standby, and either the service or its file declines, or it has writable volumes or paths and
  ///   each of them declines. An image's `VOLUME` is not among those mounts, so ask about it by its path.
  package func declinesStandby(at target: String?) -> Bool {
    let declinesAll = declinedStandbys.contains(Self.everyTarget)
    if let path = target?.normalisedPath {
      return standbys[path] == nil && (declinesAll || declinedStandbys.contains(path))
    }
    let written = dataMounts.filter { !$0.readOnly }
    return standbys.isEmpty
      && (declinesAll || !written.isEmpty && written.allSatisfy { declinesStandby(at: $0.target) })
  }

  /// The mounts of volumes, and of host paths that can hold data.
  package var dataMounts: [Mount] { task.container.mounts.filter { $0.kind == .volume || $0.dataPath != nil } }
}

extension ContainerSpec {
  /// Whether the image's name, the environment or a mount suggests that the container is a PostgreSQL server.
  package var looksLikePostgres: Bool {
    let name = image.lowercased()
    let isNamed = ["postgres", "postgis", "timescale", "pgvect"].contains { name.contains($0) }
    return isNamed && !name.contains("backup") || env.contains { $0.hasPrefix("PGDATA=") }
      || mounts.contains { !$0.readOnly && $0.target.hasPrefix("/var/lib/postgresql") }
  }
}
