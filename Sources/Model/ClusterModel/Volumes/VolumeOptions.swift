/// A volume's mount options, with the keys of Docker's `local` driver: `type`, `device` and `o`.
package struct VolumeOptions: Hashable, Sendable {
  package var values: [String: String]
  /// An encrypted copy of `values` that includes the credentials. If set, the credentials in `values` are masked.
  package var sealed: [UInt8] = []

  package init(_ values: [String: String] = [:]) { self.values = values }

  package var isEmpty: Bool { values.isEmpty }
  package var type: String { values["type"] ?? "" }
  package var device: String { values["device"] ?? "" }
  package var mountOptions: [String] { (values["o"] ?? "").split(separator: ",").map(String.init) }

  /// Whether this is a network file system, on which every node reaches the same data.
  package var isShared: Bool { ["nfs", "nfs4", "cifs", "smb3"].contains(type) }

  /// The directory on the node that `o=bind` mounts. The kernel ignores `type` for such a mount.
  package var boundPath: String? { isBind ? device.normalisedPath : nil }
  private var isBind: Bool { mountOptions.contains { $0 == "bind" || $0 == "rbind" } }

  /// - Throws: `invalidArgument`. The message never quotes an option's value, which may contain a password.
  func validate(of name: String) throws(WarrenError) {
    if isEmpty { return }
    let what = "the options of volume \(name) are not valid"
    let example = "use for example --opt type=nfs --opt o=addr=10.0.0.5,rw --opt device=:/export"
    if let key = values.keys.sorted().first(where: { !["type", "device", "o"].contains($0) }) {
      throw .invalid(what, "\(key.quoted) is not type, device or o", example)
    }
    if values.values.contains(where: { $0.hasNUL || $0.utf8.count > 2048 }) {
      throw .invalid(what, "a value has a NUL byte or more than 2048 bytes", example)
    }
    if type.isEmpty || device.isEmpty { throw .invalid(what, "they need both a type and a device", example) }
    if type == "none" || isBind, !isBind || !device.isCleanAbsolutePath {
      throw .invalid(
        what, "a bind mount needs o=bind and an absolute path",
        "use --opt type=none --opt o=bind --opt device=/srv/data")
    }
  }
}
