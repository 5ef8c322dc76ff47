import ClusterModel
import Foundation
import ProgramSupport

/// Finds out who else can write a file that a pass trusts. Whoever can write one would be root after the next pass.
struct WriteAccess {
  let owner: Account
  /// The paths that containers of this node mount as writable, each with the name of a service.
  private let mounts: [(path: String, service: String)]

  init(owner: Account, writablePaths: [String: String]) {
    self.owner = owner
    mounts = writablePaths.sorted(on: \.key).map { ($0.key.realPath, $0.value) }
  }

  var writablePaths: [String] { mounts.map(\.path) }

  /// A service that can write or replace the file at this path, which has no symbolic links.
  func writer(of path: String) -> String? { mounts.first { path.isWithin($0.path) }?.service }

  /// - Returns: who can write the directory or one of its entries, and how to end that; nil if only the owner can.
  func problem(withGitDirectory path: String) -> String? {
    let entries = ((try? FileManager.default.contentsOfDirectory(atPath: path)) ?? []).sorted()
    return problem(with: path) ?? entries.compactMap { otherWriter(of: "\(path)/\($0)") }.first
  }

  /// - Returns: who can write or replace the file, and how to end that; nil if only the owner can.
  func problem(with file: String) -> String? {
    // Whoever can replace a symbolic link chooses the file.
    let url = URL(filePath: file)
    let places = [file.realPath, "\(url.deletingLastPathComponent().path.realPath)/\(url.lastPathComponent)"]
    if let mount = mounts.first(where: { mount in places.contains { mount.path.overlaps(path: $0) } }) {
      return "service \(mount.service) can write \(file), because it mounts \(mount.path); "
        + "make that mount read-only or narrower, and deploy by hand"
    }
    let paths = (places + [file]).flatMap { place in
      sequence(first: URL(filePath: place)) { $0.path == "/" ? nil : $0.deletingLastPathComponent() }.map(\.path)
    }
    return paths.distinct(by: \.self).compactMap { otherWriter(of: $0, isAncestor: !file.realPath.hasSuffix($0)) }
      .first
  }

  private func otherWriter(of path: String, isAncestor: Bool = false) -> String? {
    var status = stat()
    guard stat(path, &status) == 0 else { return nil }
    guard status.st_uid == 0 || status.st_uid == owner.id else {
      return "user \(Account(status.st_uid).name) owns \(path); run: chown \(owner.name) \(path.shellWord)"
    }
    // In a sticky directory such as /tmp, only an entry's owner can replace it.
    if isAncestor, status.st_mode & S_ISVTX != 0 { return nil }
    let remedy = "can write \(path); run: chmod go-w \(path.shellWord)"
    if status.st_mode & S_IWOTH != 0 { return "every user \(remedy)" }
    guard status.st_mode & S_IWGRP != 0 else { return nil }
    // With an access control list, the group's bits are the most that its entries grant: acl(5).
    let extended = try? FileManager.default.attributesOfItem(atPath: path.realPath)[.init("NSFileExtendedAttributes")]
    if (extended as? [String: Data])?["system.posix_acl_access"] != nil {
      return "the users of an access control list \(remedy)"
    }
    // Ubuntu makes files writable for a group that has only their owner.
    let other = Account.members(ofGroup: status.st_gid).first { $0 != owner.name && $0 != "root" }
    return other.map { "user \($0) \(remedy)" }
  }
}
