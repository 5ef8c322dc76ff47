import ClusterModel

/// The sets and chains of `ClusterRules`, without the sets' elements.
struct ClusterLayout {
  let range: ClusterRange
  /// The address blocks for this node's tasks.
  let blocks: [IPv4Subnet]
  /// The distinct lists of networks that local tasks belong to. Each list gets an inbound and an outbound chain.
  let groups: [[String]]
  /// The networks in which a service has a fixed address. Each gets a source NAT map and a destination NAT map.
  let translated: Set<String>
  /// A number for each network. nftables sets are named by number, so that user-chosen names never appear in rules.
  private let sets: [String: Int]

  init(range: ClusterRange, blocks: [IPv4Subnet], groups: Set<[String]>, translated: Set<String>) {
    self.translated = translated
    (self.range, self.blocks, self.groups) = (range, blocks, groups.sorted { $0.lexicographicallyPrecedes($1) })
    sets = Dictionary(uniqueKeysWithValues: Set(groups.joined()).sorted().enumerated().map { ($1, $0) })
  }

  /// The name of the nftables set that holds a network's members; nil if no local task is in the network.
  func set(of network: String) -> String? { sets[network].map { "net\($0)" } }

  /// Returns the table's nftables script.
  ///
  /// A new connection between tasks is checked twice after its virtual IP is resolved: the sending node checks the
  /// destination, and the receiving node checks the source. Denied packets are dropped, not rejected, so the client's
  /// retry succeeds if the node had not yet learned of a new network member. A TCP segment of an unknown connection
  /// gets a reset, because no retry can help. The forward chain runs before those of other tables, which would silently
  /// drop such a segment.
  func table(named name: String, links: LinkNames) -> String {
    let (tasks, mesh) = ("\"\(links.tasks)\"", "\"\(links.mesh)\"")
    let (own, node) = (
      "{ \(blocks.map(\.description).joined(separator: ", ")) }", blocks.first?.gateway.description ?? ""
    )
    let members = sets.values.sorted().flatMap { ["net\($0)", "net\($0)_nodes"] }
      .map { "  set \($0) { type ipv4_addr; }\n" }.joined()
    let checks = groups.enumerated().map { number, networks in
      let rules = { (field: String) in networks.compactMap(set).map { "ip \(field) @\($0) accept; " }.joined() }
      let nodes = networks.compactMap(set).map { "ip saddr @\($0)_nodes accept; " }.joined()
      return "  chain from\(number) { \(rules("daddr"))}\n  chain to\(number) { \(rules("saddr"))\(nodes)}\n"
    }.joined()
    let translations = translated.compactMap(set).sorted()
    let maps = translations.flatMap { ["\($0)_destinations", "\($0)_sources"] }
    let destinations = translations.map { "ip saddr @\($0) dnat to ip daddr map @\($0)_destinations; " }
    let sources = translations.map { "ip daddr @\($0) snat to ip saddr map @\($0)_sources; " }
    // Match only allocated blocks. Other hosts behind the default gateway may use the rest of the cluster's range.
    let inCluster = "& 255.255.255.0 @blocks"
    let outside = "& 255.255.255.0 != @blocks"
    // Add a no-op NAT rule for `PeerPort`. Only the first matching NAT rule applies, so this keeps a published port
    // with the same number from capturing connections between daemons.
    let peerPort = "iifname \(mesh) ip daddr \(node) tcp dport \(PeerPort.number) dnat to \(node)"
    return """
      table ip \(name) {
        map services { type ipv4_addr : verdict; }
        map backends { type ipv4_addr . classid : ipv4_addr; }
        map senders { type ipv4_addr : verdict; }
        map receivers { type ipv4_addr : verdict; }
        set blocks { type ipv4_addr; }
        set idle { type ipv4_addr; }
        set confined { type ipv4_addr; }
        set hairpins { type ipv4_addr . ipv4_addr; }
        set open { type ipv4_addr . inet_proto . inet_service; }
      \(members)\(checks)  chain refuse { meta l4proto tcp reject with tcp reset; reject; }
        \(maps.map { "map \($0) { type ipv4_addr : ipv4_addr; }; " }.joined())
        chain deny { ct state new tcp flags & (syn | rst) == 0 reject with tcp reset; drop; }
        chain to_fixed { \(destinations.joined())}
        chain from_fixed { \(sources.joined())}
        chain guard {
          type filter hook prerouting priority -300; policy accept;
          iifname \(tasks) fib saddr . iif oif missing drop
          iifname \(tasks) ip daddr 127.0.0.0/8 drop
          iifname \(mesh) ip daddr != \(range) drop
          iifname != \(tasks) iifname != { \(mesh), "lo" } ip saddr \(inCluster) drop
        }
        chain peers {
          type nat hook prerouting priority -101; policy accept;
          \(peerPort)
        }
        chain prerouting {
          type nat hook prerouting priority -100; policy accept;
          iifname \(tasks) ip daddr vmap @services
          iifname \(tasks) jump to_fixed
        }
        chain output {
          type nat hook output priority -100; policy accept;
          ip daddr vmap @services
        }
        chain local {
          type filter hook output priority 0; policy accept;
          ip daddr @idle goto refuse
          oifname \(mesh) icmp type redirect drop
        }
        chain input {
          type filter hook input priority 0; policy accept;
          ip saddr != @confined accept
          ct state established,related accept
          ip daddr \(outside) goto refuse
          ip saddr vmap @senders
          drop
        }
        chain forward {
          type filter hook forward priority -1; policy accept;
          oifname \(mesh) tcp flags & (syn | rst) == syn tcp option maxseg size set rt mtu
          iifname \(mesh) tcp flags & (syn | rst) == syn tcp option maxseg size set rt mtu
          ct state established,related accept
          iifname \(tasks) ip daddr @idle goto refuse
          iifname \(mesh) ip daddr @idle goto refuse
          oifname "\(links.bridge)" ip daddr \(range.virtualIPs) drop
          ct status dnat ct original ip daddr != \(range.virtualIPs) ip saddr != @confined accept
          iifname \(tasks) oifname != \(mesh) ip daddr \(outside) ip saddr != @confined accept
          ip saddr @confined ip daddr \(outside) goto refuse
          iifname \(tasks) ip saddr vmap @senders
          iifname \(tasks) goto deny
          iifname \(mesh) ip daddr . meta l4proto . th dport @open accept
          iifname \(mesh) ip daddr vmap @receivers
          iifname \(mesh) oifname \(mesh) ip saddr \(range.lanes) ip daddr \(range.lanes) meta l4proto udp accept
          iifname \(mesh) goto deny
          oifname \(tasks) drop
          oifname \(mesh) drop
        }
        chain egress {
          type filter hook postrouting priority 0; policy accept;
          ip daddr \(inCluster) oifname != \(tasks) oifname != { \(mesh), "lo" } drop
        }
        chain postrouting {
          type nat hook postrouting priority 100; policy accept;
          ip saddr . ip daddr @hairpins snat to \(node)
          oifname \(tasks) jump from_fixed
          oifname \(tasks) ip saddr 127.0.0.0/8 snat to \(node)
          oifname \(mesh) ct status dnat ip saddr != \(own) snat to \(node)
          ip saddr \(own) ip daddr \(outside) oifname != \(mesh) masquerade
        }
      }

      """
  }
}
