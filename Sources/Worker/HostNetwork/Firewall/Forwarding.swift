import ClusterModel
import Foundation

/// Turns on IP forwarding, which containers need, without making the machine a router.
///
/// The kernel has one switch for all interfaces. If forwarding is already on, Warren assumes that this is intended and
/// adds no rules. Otherwise Warren turns it on, and drops packets that are forwarded between the machine's own
/// interfaces: those that exist at that moment, and any hardware added later.
///
/// The rules skip container and VM bridges (Docker, libvirt) and tunnels created later, which rely on forwarding.
/// Docker instead sets the policy of iptables' FORWARD chain, which affects the whole machine.
struct Forwarding: Sendable {
  /// The file that lists the machine's uplinks at the time when Warren turned forwarding on. A reboot removes the file
  /// and also resets the kernel's setting.
  var record = "/run/warren/forwarding"
  var setting = "/proc/sys/net/ipv4/ip_forward"
  var interfaces = "/sys/class/net"
  var own = LinkNames(bridge: "warren0")

  /// The rules to load before `turnOn`; empty when none are needed.
  func rules() throws -> String {
    if !isOn { try write(uplinks().joined(separator: "\n"), to: record) }
    guard let recorded = FileManager.default.contents(atPath: record) else { return "" }
    let names = Set(String(decoding: recorded, as: UTF8.self).split(separator: "\n").map(String.init)).union(
      names().filter(isHardware))
    return Self.script(uplinks: names.sorted(), bridges: names.filter(isBridge))
  }

  func turnOn() throws {
    if !isOn { try write("1", to: setting) }
  }

  /// - Parameter bridges: the uplinks that are bridges. Packets that enter and leave by the same bridge are allowed:
  ///   they are not routed, although br_netfilter may pass them through the forward chain.
  static func script(uplinks: [String], bridges: Set<String> = []) -> String {
    let rules = uplinks.compactMap { name -> String? in
      let others = uplinks.filter { $0 != name || !bridges.contains(name) }.map { "\"\($0)\"" }
      return others.isEmpty ? nil : "    iifname \"\(name)\" oifname { \(others.joined(separator: ", ")) } drop\n"
    }
    return """
      add table ip \(table)
      delete table ip \(table)
      table ip \(table) {
        chain forward {
          type filter hook forward priority 0; policy accept;
      \(rules.joined())  }
      }

      """
  }

  static let table = "warren_no_router"

  var isOn: Bool { FileManager.default.contents(atPath: setting)?.first == UInt8(ascii: "1") }

  private func write(_ text: String, to path: String) throws {
    do {
      if path == record {
        try FileManager.default.createDirectory(
          atPath: (path as NSString).deletingLastPathComponent, withIntermediateDirectories: true)
      }
      try text.write(toFile: path, atomically: false, encoding: .utf8)
    } catch { throw WarrenError(.failedPrecondition, "Cannot write \(path); run as root", cause: error) }
  }

  /// The interfaces that lead out of the machine. A bridge without a hardware port is left out, because it only serves
  /// containers or virtual machines.
  private func uplinks() -> [String] {
    names().filter {
      $0 != "lo" && !own.owns($0) && !exists("\($0)/master")
        && (!isBridge($0) || ports(of: $0).contains(where: isHardware))
    }
  }

  private func names() -> [String] { directoryNames(in: interfaces).sorted() }
  private func ports(of bridge: String) -> [String] {
    directoryNames(in: "\(interfaces)/\(bridge)/brif")
  }
  private func isBridge(_ name: String) -> Bool { exists("\(name)/bridge") }
  private func isHardware(_ name: String) -> Bool { exists("\(name)/device") }
  private func exists(_ path: String) -> Bool { FileManager.default.fileExists(atPath: "\(interfaces)/\(path)") }
}
