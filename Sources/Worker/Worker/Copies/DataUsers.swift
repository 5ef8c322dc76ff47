import ClusterModel

/// Tracks which containers mount which paths. A caller can watch a set of paths, either to detect new containers that
/// write to those paths, or to hold such containers back while the existing writers are frozen.
struct DataUsers {
  struct User {
    var service: String
    var isRun = false
    /// The paths that the container mounts writable and read-only, with symbolic links resolved.
    var written: [String] = []
    var read: [String] = []
    /// Maps each writable path that contains a symbolic link to its resolved path.
    var links: [String: String] = [:]
    /// The writable mounts of host paths and of whole volumes.
    var binds: [Mount] = []

    func writes(toAnyOf paths: [String]) -> Bool { written.contains { paths.contains(where: $0.overlaps(path:)) } }
  }

  private struct Watch {
    var paths: [String]
    var blocksWriters: Bool
    var sawWriter = false
  }

  private var users: [String: User] = [:]
  private var watches: [Int: Watch] = [:]
  private var lastWatch = 0

  /// Registers a container. Returns false instead if the container must wait, because it would write to frozen data.
  mutating func add(_ user: User, as id: String) -> Bool {
    let affected = watches.filter { user.writes(toAnyOf: $0.value.paths) }
    if affected.values.contains(where: \.blocksWriters) { return false }
    for number in affected.keys { watches[number]?.sawWriter = true }
    users[id] = user
    return true
  }

  mutating func remove(_ id: String) { users[id] = nil }

  func writers(of paths: [String]) -> Set<String> { Set(users.filter { $0.value.writes(toAnyOf: paths) }.keys) }

  /// Whether a container has a writable mount at or below one of the paths. A mount of a parent directory does not
  /// count (a monitoring agent may mount `/`), because moving the data does not stop such a container.
  func hasWriter(within paths: [String]) -> Bool {
    users.values.flatMap(\.written).contains { written in paths.contains { written.isWithin($0) } }
  }

  /// Returns a writable mount source that appears to be below `given`, but that a symbolic link leads out of `given`.
  /// - Parameter real: the path `given`, with its links resolved.
  func escapingMount(below given: String, real: String) -> String? {
    users.values.flatMap(\.links).filter { $0.key.isWithin(given) && !$0.value.isWithin(real) }.map(\.key).min()
  }

  /// Returns the writable bind mounts at or below this path.
  func binds(within path: String) -> [(container: String, service: String, mount: Mount)] {
    users.flatMap { id, user in
      user.binds.filter { $0.source.normalisedPath.isWithin(path) }.map { (id, user.service, $0) }
    }
  }

  /// Returns the containers in which a dump of the path may run, writers first. One-off commands and jobs are left out,
  /// because they may end at any time.
  func dumpCandidates(for path: String, service: String?) -> [String] {
    let eligible = users.filter { !$0.value.isRun && (service == nil || $0.value.service == service) }
    let writers = eligible.filter { $0.value.written.contains(path) }.keys.sorted()
    return writers + eligible.filter { $0.value.read.contains(path) && !writers.contains($0.key) }.keys.sorted()
  }

  mutating func beginWatch(of paths: [String], blockingWriters: Bool) -> Int {
    lastWatch += 1
    watches[lastWatch] = Watch(paths: paths, blocksWriters: blockingWriters)
    return lastWatch
  }

  func sawWriter(during watch: Int) -> Bool { watches[watch]?.sawWriter == true }

  mutating func forgetWriters(during watch: Int) { watches[watch]?.sawWriter = false }

  mutating func endWatch(_ watch: Int) { watches[watch] = nil }
}
