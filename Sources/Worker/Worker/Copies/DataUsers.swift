import ClusterModel

/// Tracks which containers mount which paths. A watch on a set of paths detects new containers that write to those
/// paths, or blocks such containers during a freeze.
struct DataUsers {
  struct User {
    var service: String
    var isRun = false
    /// The paths that the container mounts writable and read-only, with symbolic links resolved.
    var written: [String] = []
    var read: [String] = []
    /// The written paths that pass through a symbolic link, each with its resolved path.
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

  /// - Returns: false when the container has to wait, because it would write to data that is frozen.
  mutating func add(_ user: User, as id: String) -> Bool {
    let affected = watches.filter { user.writes(toAnyOf: $0.value.paths) }
    if affected.values.contains(where: \.blocksWriters) { return false }
    for number in affected.keys { watches[number]?.sawWriter = true }
    users[id] = user
    return true
  }

  mutating func remove(_ id: String) { users[id] = nil }

  func writers(of paths: [String]) -> Set<String> { Set(users.filter { $0.value.writes(toAnyOf: paths) }.keys) }

  /// Whether a container writes at or below one of the paths. A container that mounts a parent directory, such as a
  /// monitor of `/`, does not count, because a move does not stop it.
  func hasWriter(within paths: [String]) -> Bool {
    users.values.flatMap(\.written).contains { written in paths.contains { written.isWithin($0) } }
  }

  /// Finds a writable mount whose source is below `given`, but resolves through a symbolic link to a place outside it.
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
