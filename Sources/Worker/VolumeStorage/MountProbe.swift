import CLinux
package import ClusterModel
import Foundation
import SystemPackage

/// A node's part in the proof that a path is the same directory on several nodes. See docs/design/shared-storage.md.
package actor MountProbe {
  /// The directory in which a path's token goes: the path itself, or else the nearest one above it.
  private struct Place: Sendable {
    let directory: String
    /// The rest of the path. It is a part of the token's name, since one node may mount a subdirectory of another's.
    let rest: String
    let mount: NodeMount

    func file(of token: String) -> String { "\(directory)/\(prefix)\(token)-\(rest.stableHash)" }
  }

  private static let prefix = ".warren-proof-"
  /// When a token is removed if the leader does not ask for that.
  private static let tokenLifetime = Duration.seconds(20)
  /// Each path takes a thread.
  private static let mostPaths = 1024

  private let calls = TimedCalls(timeout: .seconds(2), retryAfter: .seconds(10))
  private var written: [String: Set<String>] = [:]

  package func answer(_ query: MountQuery) async -> [String: NodeMount] {
    guard query.step == .inspect || query.token.isName(upTo: 64, allowing: "") else { return [:] }
    if query.step == .removeToken {
      await remove(query.token)
      return [:]
    }
    let places = await withTaskGroup(of: (String, Place?).self) { group in
      for path in Set(query.paths.prefix(Self.mostPaths)) where path.isCleanAbsolutePath {
        group.addTask { [calls] in (path, try? await calls.run(path, path) { try Self.perform(query, at: path) }) }
      }
      var places: [String: Place] = [:]
      for await (path, place) in group { places[path] = place }
      return places
    }
    if query.step == .writeToken {
      written[query.token] = Set(places.values.map { $0.file(of: query.token) })
      Task {
        try? await Task.sleep(for: Self.tokenLifetime)
        await remove(query.token)
      }
    }
    return places.mapValues(\.mount)
  }

  /// Waits until `mount` holds the path. A mount may come long after the boot, and whatever is created before that
  /// would be on the node's own disk.
  package func awaitMount(_ mount: NodeMount, at path: String, progress: @Sendable (String) -> Void) async throws {
    var hasWaited = false
    while (try? await calls.run(path, path) { try Self.place(of: path).mount }) != mount {
      if !hasWaited {
        let name = mount.isLocal ? "the file system" : "\(mount.source) (\(mount.type))"
        progress("waiting until \(name) is mounted at \(mount.point) and answers")
      }
      hasWaited = true
      try await Task.sleep(for: .seconds(1))
    }
    if hasWaited { progress("") }
  }

  private func remove(_ token: String) async {
    await withDiscardingTaskGroup { group in
      for file in written.removeValue(forKey: token) ?? [] {
        group.addTask { [calls] in
          try? await calls.run(file, file) { _ = try Self.asOwner(of: file.parentDirectory) { unlink(file) } }
        }
      }
    }
  }

  /// Blocks.
  private static func perform(_ query: MountQuery, at path: String) throws -> Place {
    let place = try place(of: path)
    let file = place.file(of: query.token)
    switch query.step {
    case .inspect, .removeToken: break
    case .findToken: _ = try asOwner(of: place.directory) { access(file, F_OK) }
    case .writeToken:
      if place.mount.isLocal { throw Errno.notSupported }
      removeLeftovers(in: place.directory)
      close(
        try asOwner(of: place.directory) { open(file, O_CREAT | O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0o600) }
      )
    }
    return place
  }

  /// Blocks.
  private static func place(of path: String) throws -> Place {
    var existing = path
    while existing != "/", access(existing, F_OK) != 0 {
      guard [ENOENT, EACCES].contains(errno) else { throw Errno(rawValue: errno) }
      existing = existing.parentDirectory
    }
    // Unlike a file's attributes, this is never answered from a cache, so it shows whether the server is there.
    var usage = statvfs()
    guard let real = OriginalData.realPath(existing), statvfs(real, &usage) == 0 || errno == EACCES else {
      throw Errno(rawValue: errno)
    }
    var status = stat()
    let directory = stat(real, &status) == 0 && status.st_mode & S_IFMT == S_IFDIR ? real : real.parentDirectory
    let table = try MountTable.current()
    guard let entry = table.entry(holding: real) else { throw Errno.noSuchFileOrDirectory }
    let below = existing == "/" ? path : String(path.dropFirst(existing.count))
    let place = Place(directory: directory, rest: real.dropFirst(directory.count) + below, mount: entry.nodeMount)
    // A file that is a mount point itself has nothing in common with its directory, so no token may match it.
    guard entry.point == real, directory != real else { return place }
    return Place(directory: directory, rest: UUID().uuidString, mount: NodeMount(point: real))
  }

  /// Removes the tokens that a killed daemon has left. Blocks.
  private static func removeLeftovers(in directory: String) {
    for name in (try? firstNames(4096, in: directory)) ?? [] where name.hasPrefix(prefix) {
      var status = stat()
      let file = "\(directory)/\(name)"
      guard lstat(file, &status) == 0, time(nil) - status.st_mtim.tv_sec > 3600 else { continue }
      _ = try? asOwner(of: directory) { unlink(file) }
    }
  }

  /// Makes a system call, and repeats it as the directory's owner if it is refused, because an NFS server with
  /// `root_squash` treats root as nobody. setfsuid(2) affects only the calling thread.
  private static func asOwner(of directory: String, _ call: () -> Int32) throws -> Int32 {
    var result = call()
    var status = stat()
    if result < 0, [EACCES, EPERM].contains(errno), stat(directory, &status) == 0 {
      let own = uid_t(setfsuid(status.st_uid))
      result = call()
      setfsuid(own)
    }
    guard result >= 0 else { throw Errno.permissionDenied }
    return result
  }
}

extension String {
  fileprivate var parentDirectory: String {
    let parent = String(dropLast(reversed().prefix { $0 != "/" }.count + 1))
    return parent.isEmpty ? "/" : parent
  }
}
