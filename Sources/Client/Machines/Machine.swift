package import ClientKit
package import ClusterModel
package import ClusterSecurity
import Foundation
import ProgramSupport

/// The facts that a machine reports about itself over SSH.
package struct Machine: Sendable {
  /// The script that collects the facts. It runs on a minimal Debian, and changes nothing.
  private static let probe = #"""
    . /etc/os-release
    echo "system=$ID ${ID_LIKE:-}"
    echo "hostname=$(uname -n)"
    echo "boot=$(cat /proc/sys/kernel/random/boot_id) $(readlink /proc/self/ns/net)"
    echo "architecture=$(dpkg --print-architecture 2>/dev/null)"
    echo "connection=$1"
    echo "addresses=$(hostname -I)"
    echo "route=$(ip -4 route show default 2>/dev/null | sed -n 's/.* src \([0-9.]*\).*/\1/p' | head -1)"
    echo "program=$(command -v warren)"
    echo "version=$(warren --version 2>/dev/null | cut -d' ' -f2)"
    echo "package=$(dpkg-query -W -f '${db:Status-Status}' warren 2>/dev/null)"
    [ ! -d /run/systemd/system ] || echo "unit=$(systemctl is-active warren.service)"
    unit=/etc/systemd/system/warren.service.d/detach.conf
    data=$(sed -n 's/.*--data-dir \([^ ]*\).*/\1/p' $unit 2>/dev/null || true)
    data=${data:-/var/lib/warren}
    [ ! -e "$data/raft" ] || echo state=yes
    echo "advertised=$(grep -so '"advertiseAddress" *: *"[^"]*' "$data/settings.json" | sed 's/.*"//')"
    echo "docker=$(ss -Hltnp 2>/dev/null | awk '/"docker/ { sub(/.*:/, "", $4); print $4 }' | xargs)"
    echo "glibc=$(getconf GNU_LIBC_VERSION | cut -d' ' -f2)"
    echo "setup=$(grep -sF "$(cksum <"$data/security/identity")" /run/warren-setup 2>/dev/null | cut -d' ' -f1)"
    [ ! -e "$data/security/identity" ] || echo "identity=$(base64 -w0 "$data/security/identity")"
    """#

  package let destination: SSHDestination
  private let facts: [String: String]

  init(_ destination: SSHDestination, report: String) {
    self.destination = destination
    facts = Dictionary(report.split(separator: "\n").map { String($0).keyAndValue }) { $1 }
  }

  package static func inspect(_ destination: SSHDestination) async throws -> Machine {
    Machine(destination, report: try await destination.run(probe, to: "inspect the machine"))
  }

  var hostname: String { facts["hostname"] ?? "" }
  var architecture: String { facts["architecture"] ?? "" }
  /// Identifies the machine, to detect two SSH destinations that lead to the same machine.
  var fingerprint: String { facts["boot"] ?? "" }
  package var isRunning: Bool { facts["unit"] == "active" }
  /// The id of the `cluster create` run that started this machine's cluster; empty if there was no such run since the
  /// last boot.
  package var setupID: String { facts["setup"] ?? "" }
  /// The installed version of Warren, or nil unless the installation is complete.
  var version: String? {
    guard let version = facts["version"], !version.isEmpty else { return nil }
    return ["", "installed", "not-installed", "config-files"].contains(facts["package"]) ? version : nil
  }

  /// The node identity that the machine's certificate states. It is read without decrypting the private key.
  package var identity: NodeIdentity? {
    facts["identity"].flatMap { Data(base64Encoded: $0) }.flatMap { NodeCredentials.claimedIdentity(inFile: Array($0)) }
  }

  /// The port on which a new manager would listen on this machine. On a node of Swarm it avoids Docker's ports.
  func number(of port: OwnPort) -> UInt16 {
    let taken = (facts["docker"] ?? "").split(separator: " ").compactMap { UInt16($0) }
    return taken.contains(OwnPort.raft.port) && taken.contains(port.port) ? port.secondPort : port.port
  }

  /// Whether the machine already holds the state of a Warren node, even if the node's cluster is unknown.
  package var isOccupied: Bool { facts["identity"] != nil || facts["state"] != nil }

  /// Returns the IPv4 address for other nodes to dial, within `network` if given. The advertised address is preferred,
  /// then the one that SSH connected to.
  func address(in network: IPv4Subnet?) throws(WarrenError) -> IPv4Address {
    let own = (facts["addresses"] ?? "").split(separator: " ").compactMap { IPv4Address($0) }
    let login = facts["connection"]?.split(separator: " ").dropFirst(2).first.flatMap { IPv4Address($0) }
    let advertised = isOccupied ? facts["advertised"].flatMap { IPv4Address($0) } : nil
    let preferred = [advertised, login, facts["route"].flatMap { IPv4Address($0) }].compactMap(\.self)
      .filter(own.contains)
    if let address = (preferred + own).first(where: { network?.contains($0) ?? true }) { return address }
    throw WarrenError(
      .failedPrecondition,
      "\(destination) has no IPv4 address\(network.map { " in \($0)" } ?? ""); nothing was changed; check --network")
  }

  package func requireSupported() throws(WarrenError) {
    let systems = facts["system"]?.split(separator: " ") ?? []
    let isRecent = facts["glibc"]?.compare("2.34", options: .numeric) != .orderedAscending
    if systems.contains("debian") || systems.contains("ubuntu"), facts["unit"] != nil, isRecent { return }
    throw WarrenError(
      .failedPrecondition,
      "\(destination) does not run Debian 12, Ubuntu 22.04 or later with systemd; nothing was changed; "
        + "see what an installation by hand needs")
  }

  /// Throws if Warren was installed by hand, because that binary would shadow the packaged binary in `PATH`.
  func requirePackaged() throws(WarrenError) {
    guard let program = facts["program"], !["", "/usr/bin/warren"].contains(program) else { return }
    throw WarrenError(
      .failedPrecondition,
      "\(destination) has Warren in \(program), which is not from the package; nothing was changed; "
        + "upgrade it as it was installed, or remove it and its unit")
  }
}
