package import ClusterModel

/// One node's VRRP settings for the floating address.
///
/// Advertisements are unicast, so routers and other clusters on the LAN never see them, whatever their router ids are.
package struct VRRPInstance: Codable, Equatable, Sendable {
  package let ip: IPv4Address
  package let interface: String
  package let source: IPv4Address
  package let peers: [IPv4Address]
  /// Whether to suppress the periodic gratuitous ARP. Set while an unreachable node may also hold the floating address,
  /// so that this node does not draw that node's clients away. Nil in files from earlier releases.
  package var isQuiet: Bool?

  package init(_ plan: AddressPlan, on lan: LANInterface) {
    ip = plan.ip
    interface = lan.name
    source = lan.address
    peers = plan.peers.filter { $0 != lan.address }
  }

  /// The virtual router id, 128 or higher. Another keepalived on this machine would receive these advertisements too,
  /// and is likely to use one of the low ids from example configurations.
  var routerID: UInt32 { 128 + ip.rawValue % 127 }

  /// The base priority, which differs by node: VRRP backups of equal priority would all take the address at once.
  var rank: Int {
    let step = max(1, AddressFitness.highestRank / (peers.count + 1))
    return max(1, AddressFitness.highestRank - step * peers.count { $0 < source })
  }

  /// A bash command that checks the proxy's health without Warren's daemon. It contains no character that keepalived
  /// would expand. It accepts the same HTTP statuses as the proxy's readiness check (2xx and 3xx), so a successful
  /// proxy update never moves the floating address.
  private static let check =
    "exec 3<>/dev/tcp/127.0.0.1/80 && (echo GET \(IngressProxy.healthPath) HTTP/1.0; echo Host: localhost; echo) >&3"
    + " && grep -q -e ^HTTP/1...2 -e ^HTTP/1...3 <&3"

  /// The text of keepalived.conf(5). The floating address is a /32, so outgoing connections never use it as a source.
  /// - Parameter fitMark: a file that the daemon touches regularly while the node is fit to receive traffic.
  func configuration(label: String, fitMark: String) -> String {
    // Without a peer, keepalived would use multicast. Give it the floating address as its peer instead, so that
    // advertisements stay on this machine.
    let targets = peers.isEmpty ? [ip] : peers
    let lifetime = AddressFitness.lifetime.components.seconds
    return """
      global_defs {
        vrrp_version 3
        enable_script_security
        script_user nobody
        max_auto_priority -1
        vrrp_priority -10
        dynamic_interfaces
        vrrp_higher_prio_send_advert true
        vrrp_garp_master_refresh \(isQuiet == true ? 0 : 5)
      }
      vrrp_script proxy {
        script "/bin/bash -c '\(Self.check)'"
        interval 1
        timeout 3
        fall 2
        rise 1
        init_fail
      }
      vrrp_script fit {
        script "/bin/bash -c 'find \(fitMark) -newermt -\(lifetime)seconds | grep -q .'"
        interval 1
        timeout 3
        fall 2
        weight \(AddressFitness.fitWeight)
      }
      vrrp_script holder {
        script "/bin/bash -c 'ip -4 address show label \(label) | grep -q .'"
        interval 1
        timeout 3
        fall 2
        weight \(AddressFitness.holderWeight)
      }
      vrrp_instance warren {
        state BACKUP
        interface \(interface)
        virtual_router_id \(routerID)
        priority \(rank)
        advert_int 1
        unicast_src_ip \(source)
        check_unicast_src
        unicast_peer {
      \(targets.map { "    \($0) min_ttl 255" }.joined(separator: "\n"))
        }
        virtual_ipaddress {
          \(ip)/32 label \(label)
        }
        track_script {
          proxy
          fit
          holder
        }
      }

      """
  }
}
