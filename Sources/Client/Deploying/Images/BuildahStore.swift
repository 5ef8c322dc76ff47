import ClientKit
package import ClusterModel
import CommandKit
import Foundation
import OCI
import ProgramSupport

/// The images that Warren's builds keep in this user's store of Buildah or Podman.
///
/// Each of them has a *hold*: a further name, such as `localhost/shop-web/stage:ID.MARK`, which says whose it is. The
/// mark stands for the ordinary name that Warren gave the image, if any. Warren removes only these names. The builder
/// then deletes an image that has no name left, with its unnamed ancestors, so what others built or pulled stays.
package struct BuildahStore: Sendable {
  /// The start of the build repositories of `docker build`. Such an image stays until its own name is built again.
  package static let commandPrefix = "localhost/docker-build/"

  /// A secret that no step mounts. The builder records it with each container, so it marks those of Warren's builds.
  static let containerMark = "id=warren-build,src=/dev/null"

  private static var isWithoutSession: Bool { geteuid() != 0 && Environment.process["XDG_RUNTIME_DIR"] == nil }

  /// The preferred builder is first. The two share one store, and only Buildah always opens it without a session.
  static var installed: [BuildahStore] {
    (isWithoutSession ? ["buildah", "podman"] : ["podman", "buildah"]).filter(LocalProgram.isInstalled).map(Self.init)
  }

  /// Empty before the first build, because a listing would create the store with the wrong driver.
  package static var existing: [BuildahStore] { RootlessStorage()?.exists == false ? [] : installed }

  struct Image {
    var id: String
    var names: [String]
    var bytes: Int64 = 0
    var createdAt = Timestamp.epoch

    var holds: [BuildName] { names.compactMap(BuildName.init).filter { $0.id.count == 12 && id.hasPrefix($0.id) } }

    /// The names to remove in order to give up the holds that `isReleased` selects.
    func names(releasing isReleased: (BuildName) -> Bool) -> [String] {
      let (released, kept) = (holds.filter(isReleased), holds.filter { !isReleased($0) })
      return names.filter { name in
        if let hold = BuildName(name), holds.contains(hold) { return released.contains(hold) }
        return released.contains { $0.isMarked(for: name) } && !kept.contains { $0.isMarked(for: name) }
      }
    }
  }

  package let program: String

  /// The size of each build repository's images. A layer that several images share is counted for each.
  package func usage() async throws -> [(repository: String, bytes: Int64)] {
    var sizes: [String: Int64] = [:]
    for image in try await images() {
      // A base is part of the size of the images that were built on it.
      guard let hold = image.holds.first(where: { !$0.repository.hasSuffix("/base") }) else { continue }
      sizes[Self.owner(of: hold), default: 0] += image.bytes
    }
    return sizes.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.map { ($0.key, $0.value) }
  }

  /// The bytes of disk that all layers in the store take, also those of others' images. Nil if it takes too long.
  package func bytesOnDisk(within limit: Duration) async throws -> Int64? {
    let measure = ["\(max(1, limit.components.seconds))", "du", "-sxB1", try await layersDirectory()]
    // Files of subordinate ids can be read only in the builder's user namespace.
    let (name, arguments) = geteuid() == 0 ? ("timeout", measure) : (program, ["unshare", "timeout"] + measure)
    let output = try await LocalProgram.output(name, arguments, tolerating: [1, 124], to: "measure the store")
    return Int64(String(decoding: output, as: UTF8.self).prefix(while: \.isNumber))
  }

  /// Removes what Warren's builds hold in each installed builder. The nodes have their own copies.
  /// - Parameter includingNamed: whether the images of `docker build` go too. Another build may name one as its base.
  /// - Returns: a line for each builder that had something to remove.
  package static func pruneAll(includingNamed: Bool, where isOld: (Timestamp) -> Bool = { _ in true }) async -> [String]
  {
    var lines: [String] = []
    for store in existing {
      do {
        let held = try await store.images().filter { !$0.holds.isEmpty }
        let old = held.filter { isOld($0.createdAt) }
        if try await !store.release(in: old, where: { includingNamed || !isOfCommand($0) }) {
          Terminal.warn("\(store.program)'s store is in use, so nothing was removed from it; prune after the build")
          continue
        }
        let count = held.count - (try await store.images().count { !$0.holds.isEmpty })
        if count > 0 { lines.append("\(count) of the images in \(store.program)'s store") }
      } catch {
        Terminal.warn(WarrenError.message(of: error))
      }
    }
    return lines
  }

  /// Runs `body` while no other Warren process of this user removes an image. The builder's listings and builds fail
  /// with "image not known" or "layer not known" if any image disappears meanwhile, even an unrelated one.
  func withoutRemovals<Result>(_ body: () async throws -> Result) async throws -> Result {
    guard let lock = Self.lock() else { return try await body() }
    try await lock.take(shared: true)
    let result = try await body()
    lock.release()
    return result
  }

  /// Nil for a user without a writable home directory, who can still build.
  private static func lock() -> FileLock? {
    guard let directory = try? ContextDirectory(), (try? directory.prepare()) != nil else { return nil }
    return try? FileLock("\(directory.path)/builds.lock")
  }

  /// Names a build's image, and holds all that the build used. Releases what the service's earlier builds held, or
  /// leaves that to its next build if the store is in use.
  /// - Parameters:
  ///   - image: nil if the build failed. It then replaces only the steps of an earlier failed build.
  ///   - before: the store's images before the build.
  func record(_ job: BuildJob, image: String?, stages: [String], before: [Image]) async throws {
    let repository = job.build.repository
    let all = try await images()
    var holds: [(image: Image, name: BuildName)] = []
    for found in all {
      func hold(_ suffix: String, for name: String) {
        holds.append((found, BuildName(repository: repository + suffix, id: found.id, for: name)))
      }
      if image?.hasPrefix(found.id) == true {
        hold("", for: "\(job.name)")
      } else if stages.contains(where: { $0.hasPrefix(found.id) || found.id.hasPrefix($0) }) {
        hold(image == nil ? "/failed" : "/stage", for: "")
      }
      let isOurs = !before.contains { $0.id == found.id } || found.holds.contains { $0.repository.hasSuffix("/base") }
      for name in found.names where isOurs && job.bases.contains(where: { Self.storedName(of: $0) == name }) {
        hold("/base", for: name)
      }
    }
    for (found, hold) in holds {
      let names = ["\(hold)"] + (hold.repository == repository ? ["\(job.name)"] : [])
      if !Set(names).isSubset(of: found.names) {
        try await LocalProgram.output(program, ["tag", found.id] + names, to: job.action)
      }
    }
    try await release(in: try await images()) { hold in
      guard Self.owner(of: hold) == repository, !holds.contains(where: { $0.name == hold }) else { return false }
      if image == nil { return hold.repository.hasSuffix("/failed") }
      return !Self.isOfCommand(hold) || hold.isMarked(for: "\(job.name)")
    }
  }

  /// Also removes what killed builds have left.
  /// - Returns: false if the store is in use. A removal does not wait, because another project may build for an hour.
  @discardableResult
  private func release(in images: [Image], where isReleased: (BuildName) -> Bool) async throws -> Bool {
    let names = images.flatMap { $0.names(releasing: isReleased) }
    let lock = Self.lock()
    let isIdle = lock?.tryToTake()
    if isIdle == false { return names.isEmpty }
    // Without a lock, a running build looks like a killed one.
    let steps = isIdle == true ? try? await removeContainersOfKilledBuilds() : nil
    let unwanted = names + (steps ?? [])
    if unwanted.isEmpty { return true }
    // These statuses mean that a container uses an image, or that it is gone already. The others are still removed.
    try await LocalProgram.output(program, ["rmi"] + unwanted, tolerating: [1, 2, 125], to: "remove earlier builds")
    lock?.release()
    return true
  }

  /// Reads the builder's files, because none of its commands shows the mark.
  /// - Returns: the ids of those builds' last steps, unless another build has used them since.
  private func removeContainersOfKilledBuilds() async throws -> [String] {
    let directory = try await layersDirectory() + "-containers"
    var images: [String] = []
    for id in (try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? [] {
      let state = try? String(contentsOfFile: "\(directory)/\(id)/userdata/buildah.json", encoding: .utf8)
      guard let state, state.contains(Self.containerMark) else { continue }
      let arguments = ["rm"] + (program == "podman" ? ["--force"] : []) + [id]
      try await LocalProgram.output(program, arguments, tolerating: [1, 125], to: "remove a killed build")
      if let image = state.firstMatch(of: /"image-id":"(\w+)"/) { images.append("sha256:\(image.1)") }
    }
    if images.isEmpty { return [] }
    return try await lines(of: ["images", "--quiet", "--no-trunc", "--filter=dangling=true"]).filter(images.contains)
  }

  private func layersDirectory() async throws -> String {
    let key = program == "podman" ? ".Store" : ".store"
    return try await lines(of: ["info", "--format={{\(key).GraphRoot}}/{{\(key).GraphDriverName}}"]).joined()
  }

  /// Runs a command of the builder, and returns its output.
  func lines(of arguments: [String]) async throws -> [String] {
    let output = try await LocalProgram.output(program, arguments, to: "run \(program) \(arguments[0])")
    return String(decoding: output, as: UTF8.self).split(separator: "\n").map(String.init)
  }

  private static func owner(of hold: BuildName) -> String {
    hold.repository.replacing(/\/(stage|base|failed)$/, with: "")
  }

  private static func isOfCommand(_ hold: BuildName) -> Bool {
    hold.repository.hasPrefix(commandPrefix) && owner(of: hold) == hold.repository
  }

  /// The builder stores an image that was pulled by digest without its tag.
  private static func storedName(of base: ImageReference) -> String {
    base.digest.map { "\(base.name)@\($0)" } ?? "\(base)"
  }

  func images() async throws -> [Image] {
    let arguments = ["images", "--all", program == "podman" ? "--format=json" : "--json"]
    let output = try await withoutRemovals {
      try await LocalProgram.output(program, arguments, to: "list the images of \(program)")
    }
    return try Self.images(inJSON: output)
  }

  /// Podman capitalises the keys and gives sizes in bytes. Buildah gives them as text, such as `1.99 MB`.
  static func images(inJSON output: [UInt8]) throws -> [Image] {
    let list = try JSONSerialization.jsonObject(with: Data(output), options: .fragmentsAllowed) as? [[String: Any]]
    return (list ?? []).compactMap { entry -> Image? in
      guard let id = (entry["Id"] ?? entry["id"]) as? String else { return nil }
      let size = (entry["size"] as? String)?.split(separator: " ") ?? []
      let unit = pow(1000, Double(["B", "KB", "MB", "GB", "TB"].firstIndex(of: size.last ?? "") ?? 0))
      return Image(
        id: id, names: (entry["Names"] ?? entry["names"]) as? [String] ?? [],
        bytes: entry["Size"] as? Int64 ?? Int64((Double(size.first ?? "") ?? 0) * unit),
        createdAt: .epoch + .seconds((entry["Created"] ?? entry["created"]) as? Int64 ?? 0))
    }.distinct(by: \.id)
  }
}
