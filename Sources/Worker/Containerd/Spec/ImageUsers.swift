import ClusterModel
import OCI

/// Finds users in an image's own `/etc/passwd` and `/etc/group`.
struct ImageUsers {
  /// The text of passwd(5); nil when the image has none.
  var passwd: String?
  /// The text of group(5); nil when the image has none.
  var group: String?

  struct Resolved: Hashable {
    var user: RuntimeSpec.User
    /// The home directory; nil if the image's /etc/passwd has none for this user.
    var home: String?
  }

  private struct Entry {
    var name: String
    var id: UInt32
    /// For a user, the primary group.
    var gid: UInt32
    /// For a group, the names of its members.
    var members: [Substring]
    var home: String
  }

  /// - Parameter name: `user[:group]`, each a name or a number; empty means root.
  /// - Throws: `WarrenError(.failedPrecondition)` when the image has no such user or group.
  func resolve(_ name: String, groups further: [String] = []) throws(WarrenError) -> Resolved {
    let parts = name.fields(separator: ":", maxSplits: 1).map(String.init)
    let userName = parts.first.flatMap { $0.isEmpty ? nil : $0 } ?? "0"
    let users = Self.entries(passwd, isGroup: false)
    let groups = Self.entries(group, isGroup: true)

    let known = users.first { $0.name == userName } ?? UInt32(userName).flatMap { id in users.first { $0.id == id } }
    guard let uid = known?.id ?? UInt32(userName), uid <= Int32.max else {
      throw Self.missing("user", userName, in: "/etc/passwd")
    }
    var user = RuntimeSpec.User(uid: uid, gid: known?.gid ?? 0)
    var additional: [UInt32] = []
    if parts.count == 2, !parts[1].isEmpty {
      // An explicit group replaces the user's groups, as with Docker.
      guard let gid = groups.first(where: { $0.name == parts[1] })?.id ?? UInt32(parts[1]), gid <= Int32.max else {
        throw Self.missing("group", parts[1], in: "/etc/group")
      }
      user.gid = gid
    } else if let known {
      additional = groups.filter { $0.members.contains(Substring(known.name)) && $0.id != user.gid }.map(\.id)
    }
    for name in further {
      guard let gid = groups.first(where: { $0.name == name })?.id ?? UInt32(name) else {
        throw Self.missing("group", name, in: "/etc/group")
      }
      additional.append(gid)
    }
    // List the primary group as a supplementary group too. Otherwise a process could change its primary group, and so
    // bypass file permissions that deny access to that group (CVE-2022-2990).
    user.additionalGids = [user.gid] + additional
    return Resolved(user: user, home: known.flatMap { $0.home.isEmpty ? nil : $0.home })
  }

  var namesByID: [UInt32: String] {
    Dictionary(Self.entries(passwd, isGroup: false).map { ($0.id, $0.name) }) { first, _ in first }
  }

  private static func missing(_ kind: String, _ name: String, in file: String) -> WarrenError {
    WarrenError(
      .failedPrecondition,
      "the image has no \(kind) \(name) in \(file); give a number or a \(kind) that is in the image")
  }

  private static func entries(_ text: String?, isGroup: Bool) -> [Entry] {
    (text ?? "").split(whereSeparator: \.isNewline).compactMap { line in
      let fields = line.fields(separator: ":")
      guard !line.hasPrefix("#"), fields.count >= 3, let id = UInt32(fields[2]) else { return nil }
      return Entry(
        name: String(fields[0]), id: id, gid: isGroup || fields.count < 4 ? 0 : UInt32(fields[3]) ?? 0,
        members: isGroup && fields.count > 3 ? fields[3].split(separator: ",") : [],
        home: !isGroup && fields.count > 5 ? String(fields[5]) : "")
    }
  }
}
