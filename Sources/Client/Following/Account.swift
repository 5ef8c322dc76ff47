import Glibc

/// A user of this machine.
struct Account: Sendable {
  let id: uid_t
  /// The user's number, if the user has no name.
  let name: String

  init(_ id: uid_t) {
    self.id = id
    name = getpwuid(id).map { String(cString: $0.pointee.pw_name) } ?? "\(id)"
  }

  /// The names of a group's members, also of those whose primary group it is.
  static func members(ofGroup id: gid_t) -> [String] {
    var names: [String] = []
    var member = getgrgid(id)?.pointee.gr_mem
    while let name = member?.pointee {
      names.append(String(cString: name))
      member = member?.successor()
    }
    setpwent()
    defer { endpwent() }
    while let user = getpwent()?.pointee {
      if user.pw_gid == id { names.append(String(cString: user.pw_name)) }
    }
    return names
  }

  /// Whether the daemon's socket is open to the user.
  var isAdministrator: Bool {
    id == 0 || getgrnam("warren").map { Self.members(ofGroup: $0.pointee.gr_gid).contains(name) } == true
  }
}
