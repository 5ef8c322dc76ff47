import ClusterModel
import Foundation

/// The mount(2) call for a volume's options. The mount(8) program is not used, because its arguments would show a
/// password to every user of the node.
struct MountCall: Equatable, Sendable {
  var device: String
  /// The device without its credentials, for messages.
  var shownDevice: String
  var type: String
  var flags = 0
  /// The options that are not flags, which the file system itself parses.
  var data: [String] = []

  private static let flagNames: [String: (flag: Int, isOn: Bool)] = [
    "defaults": (0, true), "ro": (MS_RDONLY, true), "rw": (MS_RDONLY, false), "nosuid": (MS_NOSUID, true),
    "suid": (MS_NOSUID, false),
    "nodev": (MS_NODEV, true), "dev": (MS_NODEV, false), "noexec": (MS_NOEXEC, true), "exec": (MS_NOEXEC, false),
    "sync": (MS_SYNCHRONOUS, true), "async": (MS_SYNCHRONOUS, false), "noatime": (MS_NOATIME, true),
    "atime": (MS_NOATIME, false),
    "nodiratime": (MS_NODIRATIME, true), "relatime": (MS_RELATIME, true), "strictatime": (MS_STRICTATIME, true),
    "bind": (MS_BIND, true), "rbind": (MS_BIND | MS_REC, true), "_netdev": (0, true), "nofail": (0, true),
  ]

  /// - Parameter resolve: returns a host's address, since the kernel resolves no names.
  init(_ options: VolumeOptions, resolve: (String) throws -> String) rethrows {
    (device, type) = (options.device, options.type)
    shownDevice = options.withoutPasswords.device
    // Keep empty fields, because `,,` stands for a literal comma in a CIFS password.
    for option in options.values["o"]?.fields(separator: ",").map(String.init) ?? [] {
      if let known = Self.flagNames[option] {
        flags = known.isOn ? flags | known.flag : flags & ~known.flag
      } else {
        data.append(try option.hasPrefix("addr=") ? "addr=\(resolve(String(option.dropFirst(5))))" : option)
      }
    }
    guard options.isShared, !data.contains(where: { $0.hasPrefix("addr=") || $0.hasPrefix("ip=") }) else { return }
    // Take the server's name from `host:/export` or `//host/share`.
    let place = shownDevice.replacing(/^.*\*\*\*@/, with: "")
    let host = type.hasPrefix("nfs") ? place.prefix { $0 != ":" } : place.drop { $0 == "/" }.prefix { $0 != "/" }
    if !host.isEmpty { data.append("addr=\(try resolve(String(host)))") }
  }

  /// Mounts the device. Blocks.
  func mount(on path: String, volume: String) throws {
    if data.joined(separator: ",").withCString({ Glibc.mount(device, path, type, UInt(flags), $0) }) == 0 { return }
    let reason = errno == ENODEV ? "this kernel has no \(type) file system" : String(cString: strerror(errno))
    throw WarrenError(
      .failedPrecondition,
      "cannot mount \(shownDevice) for volume \(volume); \(reason); check its server and options, and dmesg")
  }

  /// Resolves a host name to its first IP address. Blocks.
  static func address(of host: String) throws -> String {
    var (hints, found) = (addrinfo(), UnsafeMutablePointer<addrinfo>?.none)
    hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
    var text = [CChar](repeating: 0, count: 64)
    defer { if found != nil { freeaddrinfo(found) } }
    guard getaddrinfo(host, nil, &hints, &found) == 0, let first = found?.pointee,
      getnameinfo(first.ai_addr, first.ai_addrlen, &text, socklen_t(text.count), nil, 0, NI_NUMERICHOST) == 0
    else {
      throw WarrenError(
        .failedPrecondition, "cannot resolve \(host.quoted), the server of a volume; check its name and the node's DNS")
    }
    return String(nulTerminated: text)
  }
}
