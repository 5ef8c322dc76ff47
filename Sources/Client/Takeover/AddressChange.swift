import ClusterModel
import Foundation
import Manifests
import ProgramSupport

/// Describes how a takeover changes the containers' IP addresses, and finds the settings that rely on the old ones.
struct AddressChange {
  /// An address or a range that appears in a setting.
  private struct Mention {
    let text: String
    let subnet: IPv4Subnet
  }

  private let range: IPv4Subnet
  /// The subnets of all Docker bridges. `ownSubnets` holds only those of the projects being taken over.
  private let subnets: [IPv4Subnet]
  private let ownSubnets: [IPv4Subnet]
  /// The machine's addresses on Docker's bridges.
  private let gateways: [IPv4Address]
  /// The containers' names, by their present addresses.
  private var names: [IPv4Address: String] = [:]
  /// The addresses that the projects set with `ipv4_address`. Warren keeps these addresses.
  private let fixed: [IPv4Address]

  /// - Parameter range: the cluster's address range.
  init(of projects: [DockerProject], in server: DockerServer, to range: IPv4Subnet) {
    // Only bridges and overlays count: a macvlan's addresses belong to the LAN.
    let bridges = server.networks.filter { ["bridge", "overlay"].contains($0.value["Driver"].text) }.sorted(on: \.key)
    let pools = bridges.flatMap { name, network in
      network["IPAM"]["Config"].items.compactMap { pool in
        (try? IPv4Subnet(pool["Subnet"].text)).map { (network: name, subnet: $0, gateway: pool["Gateway"].text) }
      }
    }
    let declared = projects.flatMap(\.documents.services).flatMap(\.spec.task.networks).map(\.name)
    let overlays = declared.filter { server.networks[$0]?["Driver"].text == "overlay" }
    let used = Set(projects.flatMap(\.containers).flatMap(\.networks) + overlays)
    self.range = range
    subnets = pools.map(\.subnet)
    ownSubnets = pools.filter { used.contains($0.network) }.map(\.subnet).sorted(on: \.network)
    gateways = pools.map { IPv4Address($0.gateway) ?? $0.subnet.gateway }
    fixed = projects.flatMap(\.documents.services).flatMap(\.spec.task.networks).compactMap(\.address)
    for container in server.containers {
      for endpoint in server.detail(container.id)["NetworkSettings"]["Networks"].entries {
        if let address = IPv4Address(endpoint.value["IPAddress"].text) { names[address] = container.name }
      }
    }
  }

  /// The line of the takeover plan that announces the new addresses. Nil if the projects use no Docker bridge.
  var line: String? {
    if ownSubnets.isEmpty { return nil }
    let old = ownSubnets.map(\.description).joined(separator: ", ")
    return "give the containers addresses from \(range) in place of \(old); "
      + "check the machine's own firewall and servers for those"
  }

  /// Returns a message for each address that will stop working. Only the address is quoted: the rest may be secret.
  func findings(in texts: [SettingText], of spec: ServiceSpec) -> [String] {
    // A container on the host's network cannot reach the fixed addresses.
    let kept = spec.task.network == .host ? [] : fixed
    let found = texts.flatMap { outdated(in: $0, keeping: kept) }
    return Dictionary(grouping: found, by: \.mention.text).sorted(on: \.key).compactMap { text, uses in
      guard let subnet = uses.first?.mention.subnet else { return nil }
      let places = uses.map(\.place).distinct(by: \.self)
      let more = places.count > 3 ? " and \(places.count - 3) more" : ""
      let advice = places == ["ports"] ? "publish on another address of this machine" : advice(for: subnet)
      return "\(spec.name) has Docker's \(text) in \(places.prefix(3).joined(separator: ", "))\(more); \(advice)"
    }
  }

  private func outdated(in setting: SettingText, keeping kept: [IPv4Address]) -> [(place: String, mention: Mention)] {
    // This quick check rules out most texts before the slower search.
    let beginnings = Set(subnets.map { "\($0.network.bytes[0])." })
    guard beginnings.contains(where: { strstr(setting.text, $0) != nil }) else { return [] }
    let lines = setting.text.utf8.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
      .map { String(decoding: $0, as: UTF8.self) }
    let mentionsByLine = lines.map { Self.mentions(in: $0, isOfFile: setting.isFile) }
    let admitting = Set(zip(lines, mentionsByLine).filter { coversRange($0.1) }.map { Self.words(of: $0.0) })
    return mentionsByLine.enumerated().flatMap { index, mentions in
      // Skip a subnet if any line with the same words covers the cluster's range, as in an allow list with one subnet
      // per line. A single address is usually a destination, so skip it only if its own line covers the range.
      mentions.filter { isLost($0.subnet, keeping: kept) }
        .filter { $0.subnet.count == 1 ? !coversRange(mentions) : !admitting.contains(Self.words(of: lines[index])) }
        .map { (setting.isFile ? "\(setting.place):\(index + 1)" : setting.place, $0) }
    }
  }

  /// Returns a line's words, such as `allow` or `reject`, without its addresses and any trailing comment.
  private static func words(of line: String) -> [Substring] {
    line.prefix { $0 != "#" }.split { !$0.isLetter }
  }

  private func coversRange(_ mentions: [Mention]) -> Bool {
    mentions.contains { $0.subnet.overlaps(range) && $0.subnet.count >= range.count }
  }

  private func isLost(_ subnet: IPv4Subnet, keeping kept: [IPv4Address]) -> Bool {
    guard subnets.contains(where: subnet.overlaps) else { return false }
    if subnet.count == 1 { return !kept.contains(subnet.network) }
    let members = names.keys.filter(subnet.contains)
    return members.isEmpty || !members.allSatisfy(kept.contains)
  }

  private func advice(for subnet: IPv4Subnet) -> String {
    if subnet.count > 1 { return "add Warren's range \(range) beside it" }
    let admit = "if it is in a list of admitted clients, add \(range) on that line"
    if gateways.contains(subnet.network) {
      return "this machine has that address only while Docker runs; write host.docker.internal, and give the service "
        + "'extra_hosts: [host.docker.internal:host-gateway]'; \(admit)"
    }
    return "write the container's name\(names[subnet.network].map { ", \($0)" } ?? ""); \(admit)"
  }

  /// Finds addresses in the forms `172.17.0.1`, `172.16.0.0/12`, `172.16.0.0 255.240.0.0`, `172.18.*` and `172.%`.
  private static func mentions(in line: String, isOfFile: Bool) -> [Mention] {
    guard line.utf8.contains(UInt8(ascii: ".")) else { return [] }
    if isOfFile, ["#", ";", "//"].contains(where: line.drop(while: \.isWhitespace).hasPrefix) { return [] }
    let pattern = /([0-9]+(?:\.(?:[0-9]+|[*%]))+)(?:\/([0-9]{1,2})(?![0-9.])|[\/ ]+(255\.[0-9.]+))?/
    return line.matches(of: pattern).compactMap { match in
      let parts = match.1.split(separator: ".")
      let octets = parts.prefix { UInt8($0) != nil }.compactMap { UInt8($0) }
      let isPattern = parts.count <= 4 && ["*", "%"].contains(parts.dropFirst(octets.count).first)
      guard isPattern ? !octets.isEmpty : octets.count == 4 && parts.count == 4 else { return nil }
      let mask = match.3.flatMap { IPv4Address($0) }?.rawValue.nonzeroBitCount
      let length = isPattern ? octets.count * 8 : match.2.flatMap { Int($0) } ?? mask ?? 32
      let address = IPv4Address(bytes: (octets + [0, 0, 0]).prefix(4))
      return Mention(text: String(match.0), subnet: IPv4Subnet(address: address, prefixLength: min(length, 32)))
    }
  }
}
