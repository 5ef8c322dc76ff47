import ClusterModel

/// Which containers mount which paths, and which paths are being read as of one moment.
struct DataUsers {
  struct User {
    var service: String
    var isRun = false
    /// Both without links.
    var written: [String] = []
    var read: [String] = []
    /// The written paths that pass through a link, and where they lead.
    var links: [String: String] = [:]
    /// The written mounts of paths and of whole volumes.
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

  /// Leaves out containers that mount a directory above the paths, such as monitors with `/`, which no move stops.
  func hasWriter(within paths: [String]) -> Bool {
    users.values.flatMap(\.written).contains { written in paths.contains { written.isWithin($0) } }
  }

  /// A written mount below `given` that a link leads out of `real`, where `given` itself leads.
  func escapingMount(below given: String, real: String) -> String? {
    users.values.flatMap(\.links).filter { $0.key.isWithin(given) && !$0.value.isWithin(real) }.map(\.key).min()
  }

  /// The written bind mounts of this path and of those below it.
  func binds(within path: String) -> [(container: String, service: String, mount: Mount)] {
    users.flatMap { id, user in
      user.binds.filter { $0.source.normalisedPath.isWithin(path) }.map { (id, user.service, $0) }
    }
  }

  /// Where a dump of the path may run, best first. One-off commands and jobs may end at any time, and are left out.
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
