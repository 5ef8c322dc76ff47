import ClientKit
package import ClusterModel
import CommandKit
import Foundation
import OCI

/// The images that Warren's builds keep in this user's store of Buildah or Podman.
///
/// Each of them has a *hold*: a further name, such as `localhost/shop-web/stage:ID.MARK`, which says whose it is. The
/// mark stands for the ordinary name that Warren gave the image, if any. Warren removes only these names. The builder
/// then deletes an image that has no name left, with its unnamed ancestors, so what others built or pulled stays.
package struct BuildahStore: Sendable {
  /// The start of the build repositories of `docker build`. Such an image stays until its own name is built again.
  package static let commandPrefix = "localhost/docker-build/"

  package static var installed: [BuildahStore] {
    ["podman", "buildah"].filter(LocalProgram.isInstalled).map(Self.init)
  }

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

  /// Removes what Warren's builds hold in each installed builder. The nodes have their own copies.
  /// - Parameter includingNamed: whether the images of `docker build` go too. Another build may name one as its base.
  /// - Returns: a line for each builder that had something to remove.
  package static func pruneAll(includingNamed: Bool, where isOld: (Timestamp) -> Bool = { _ in true }) async -> [String]
  {
    var lines: [String] = []
    for store in installed {
      do {
        let held = try await store.images().filter { !$0.holds.isEmpty }
        if held.isEmpty { continue }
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

  /// - Returns: false if the store is in use. A removal does not wait, because another project may build for an hour.
  @discardableResult
  private func release(in images: [Image], where isReleased: (BuildName) -> Bool) async throws -> Bool {
    let names = images.flatMap { $0.names(releasing: isReleased) }
    if names.isEmpty { return true }
    let lock = Self.lock()
    if lock?.tryToTake() == false { return false }
    // These statuses mean that a container uses an image, or that it is gone already. The others are still removed.
    try await LocalProgram.output(program, ["rmi"] + names, tolerating: [1, 2, 125], to: "remove earlier builds")
    lock?.release()
    return true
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
