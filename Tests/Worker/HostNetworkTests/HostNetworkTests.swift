import ClusterModel
import Glibc
import Sockets
import Testing

@testable import HostNetwork

@Suite struct IPv4SubnetTests {
  @Test func parsingASubnetClearsTheHostBitsOfItsAddress() throws {
    let subnet = try IPv4Subnet("10.88.3.7/16")
    #expect(subnet.description == "10.88.0.0/16")
    #expect(subnet.gateway.description == "10.88.0.1")
  }

  @Test(arguments: ["", "10.88.0.0", "10.88.0.0/33", "10.88.0/16", "10.88.0.256/16", "a.b.c.d/8", "10.0.0.0/8/8"])
  func aMalformedSubnetIsRefused(_ text: String) { #expect(throws: WarrenError.self) { try IPv4Subnet(text) } }

  @Test func subnetsOverlapOnlyWhenOneContainsTheOther() throws {
    let subnet = try IPv4Subnet("10.88.0.0/16")
    #expect(subnet.overlaps(try IPv4Subnet("10.88.200.0/24")))
    #expect(subnet.overlaps(try IPv4Subnet("10.0.0.0/8")))
    #expect(!subnet.overlaps(try IPv4Subnet("10.89.0.0/16")))
  }
}

@Suite struct HostRoutesTests {
  private let table = """
    Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT
    wlan0\t00000000\t0100A8C0\t0003\t0\t0\t600\t00000000\t0\t0\t0
    eth0\t00000000\t0100A8C0\t0003\t0\t0\t100\t00000000\t0\t0\t0
    *\t00000000\t00000000\t0200\t0\t0\t0\t00000000\t0\t0\t0
    eth0\t0000A8C0\t00000000\t0001\t0\t0\t100\t00FFFFFF\t0\t0\t0
    podman0\t0000580A\t00000000\t0001\t0\t0\t0\t0000FFFF\t0\t0\t0
    """

  @Test func theKernelsRouteTableIsParsed() throws {
    let routes = HostRoutes.parse(table)
    #expect(routes.map(\.interface) == ["wlan0", "eth0", "eth0", "podman0"])
    #expect(routes.map(\.subnet.description) == ["0.0.0.0/0", "0.0.0.0/0", "192.168.0.0/24", "10.88.0.0/16"])
  }

  @Test func theDefaultRouteWithTheLowestMetricIsChosen() { #expect(HostRoutes.defaultInterface(table) == "eth0") }

  @Test func aSubnetConflictErrorSuggestsAFreeSubnet() throws {
    func network(_ subnet: String, bridge: String = "warren0") throws -> NetworkConfiguration {
      NetworkConfiguration(bridge: bridge, subnet: try IPv4Subnet(subnet), stateDirectory: "/s")
    }
    let error = try #require(throws: WarrenError.self) {
      try HostRoutes.check(try network("10.88.0.0/16"), ignoring: [], table: table)
    }
    #expect(error.code == .failedPrecondition)
    for word in ["10.88.0.0/16", "podman0", "podman's", "--cni-subnet", "10.87.0.0/16"] {
      #expect(error.message.contains(word))
    }
    #expect(throws: WarrenError.self) {
      try HostRoutes.check(try network("192.168.0.0/16"), ignoring: [], table: table)
    }
    try HostRoutes.check(try network("10.89.0.0/16"), ignoring: [], table: table)
    try HostRoutes.check(try network("10.88.0.0/16", bridge: "podman0"), ignoring: [], table: table)
    try HostRoutes.check(try network("10.88.0.0/16"), ignoring: ["podman0"], table: table)
  }
}

@Suite struct ListeningSocketTests {
  /// The kernel hands its table out in pages of some thirty sockets.
  @Test func everyListeningSocketIsFoundWhenTheKernelsTableSpansSeveralPages() throws {
    var descriptors: [Int32] = []
    defer { for descriptor in descriptors { close(descriptor) } }
    var ports: Set<UInt16> = []
    for _ in 0..<200 {
      let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0)
      try #require(descriptor >= 0)
      descriptors.append(descriptor)
      try #require(listen(descriptor, 1) == 0)
      var address = sockaddr_in()
      var size = socklen_t(MemoryLayout<sockaddr_in>.size)
      withUnsafeMutablePointer(to: &address) {
        $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { _ = getsockname(descriptor, $0, &size) }
      }
      ports.insert(address.sin_port.bigEndian)
    }
    #expect(ports.subtracting(HostPorts.listening().map(\.port)).isEmpty)
  }

  @Test(arguments: [false, true]) func aListenerOnIPv4KeepsAPortFromBeingPublished(servesIPv6: Bool) throws {
    let listener = try Socket(AF_INET, .stream)
    try listener.bind(to: RawAddress(try #require(IPv4Address("127.0.0.1"))))
    try listener.listen()
    var port = PublishedPort(hostPort: UInt16(try #require(listener.localAddress?.endpoint?.port)), containerPort: 80)
    port.servesIPv6 = servesIPv6
    withExtendedLifetime(listener) { _ = #expect(throws: WarrenError.self) { try HostPorts.check([port]) } }
  }

  private let table = """
      sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode
       0: 0100007F:1F90 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 4711 1 0 100 0 0 10 0
       1: 00000000:0050 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 4712 1 0 100 0 0 10 0
       2: 0100007F:1F91 0100007F:9999 01 00000000:00000000 00:00000000 00000000     0        0 4713 1 0 100 0 0 10 0
      nonsense
    """

  @Test func onlyListeningSocketsAreReadFromTheKernelsTable() {
    let sockets = ListeningSocket.parse(table, transport: .tcp)
    #expect(
      sockets == [
        ListeningSocket(address: "127.0.0.1", port: 8080, transport: .tcp, inode: 4711),
        ListeningSocket(address: "", port: 80, transport: .tcp, inode: 4712),
      ])
  }

  @Test func aListenerBlocksAPortOnlyOnAnOverlappingAddress() {
    let sockets = ListeningSocket.parse(table, transport: .tcp)
    #expect(sockets[0].blocks(PublishedPort(hostPort: 8080, containerPort: 1)))
    #expect(sockets[0].blocks(PublishedPort(hostIP: "127.0.0.1", hostPort: 8080, containerPort: 1)))
    #expect(!sockets[0].blocks(PublishedPort(hostIP: "10.0.0.1", hostPort: 8080, containerPort: 1)))
    #expect(sockets[1].blocks(PublishedPort(hostIP: "10.0.0.1", hostPort: 80, containerPort: 1)))
    #expect(!sockets[1].blocks(PublishedPort(hostPort: 80, containerPort: 1, transport: .udp)))
  }
}

@Suite struct InboundConnectionTests {
  /// The container listens on TCP port 80, and has these sockets in `file`.
  private func mayExist(in file: String, _ rows: [(local: String, state: String)]) -> Bool {
    func table(_ rows: [(local: String, state: String)]) -> String {
      "sl local_address\n" + rows.map { "0: \($0.local) 0100007F:9999 \($0.state) 0:0 0:0 0 0 0 47\n" }.joined()
    }
    return InboundConnections.mayExist {
      table(($0 == "tcp" ? [("00000000:0050", "0A")] : []) + ($0 == file ? rows : []))
    }
  }

  /// In FIN_WAIT1 (04) and LAST_ACK (09) the server has closed the socket, but its answer may not be sent yet.
  @Test(arguments: ["01", "03", "04", "05", "08", "09", "0B"]) func anAcceptedConnectionIsAClient(state: String) {
    #expect(mayExist(in: "tcp", [("0100570A:0050", state)]))
    #expect(mayExist(in: "tcp6", [("0000000000000000FFFF00000100570A:0050", state)]))
  }

  @Test func outgoingAndEndedConnectionsAreNotClients() {
    #expect(!mayExist(in: "tcp", [("0100570A:C350", "01"), ("0100570A:0050", "06")]))
    #expect(!mayExist(in: "udp", [("0100570A:C350", "01")]))
  }

  @Test func aUDPServerMayHaveClientsUnlessItIsOnLoopback() {
    #expect(mayExist(in: "udp", [("00000000:0035", "07")]))
    #expect(mayExist(in: "udp6", [("00000000000000000000000000000000:0035", "07")]))
    #expect(!mayExist(in: "udp", [("0B00007F:A035", "07")]))
  }

  @Test func aProcessThatCannotBeInspectedMayHaveClients() { #expect(InboundConnections.mayExist(inNamespaceOf: 0)) }
}

@Suite struct ResolverConfigurationTests {
  @Test func loopbackNameServersAreLeftOutOfResolvConf() {
    let text = ResolverConfiguration.text(
      host: "# c\nnameserver 127.0.0.53\nnameserver 10.0.0.1\nsearch lan\n", upstream: nil)
    #expect(text == "nameserver 10.0.0.1\nsearch lan\n")
  }

  @Test func ipv6NameServersAreLeftOutOfResolvConf() {
    let host = "nameserver fe80::1%eth0\nnameserver 10.0.0.1\n"
    #expect(ResolverConfiguration.text(host: host, upstream: nil) == "nameserver 10.0.0.1\n")
    #expect(
      ResolverConfiguration.text(host: "nameserver 2001:db8::1\n", upstream: "nameserver 10.0.0.2\n")
        == "nameserver 10.0.0.2\n")
  }

  @Test func theUpstreamNameServersAreUsedWhenTheNodeHasNoUsableOne() {
    #expect(
      ResolverConfiguration.text(host: "nameserver 127.0.0.53\n", upstream: "nameserver 10.0.0.2\n")
        == "nameserver 10.0.0.2\n")
  }

  @Test func resolvConfHasNoNameServerWhenNoneIsUsable() {
    let text = ResolverConfiguration.text(host: "search lan\nnameserver ::1\n", upstream: "nameserver 127.0.0.1\n")
    #expect(text == "search lan\n")
    #expect(!ResolverConfiguration.hasNameServer(text))
  }

  @Test func explicitlyConfiguredNameServersReplaceTheHostsNameServersInResolvConf() {
    let text = ResolverConfiguration.text(
      host: "search lan\nnameserver 10.0.0.1\n", upstream: "nameserver 10.0.0.2\n", chosen: ["10.0.0.3", "10.0.0.4"])
    #expect(text == "search lan\nnameserver 10.0.0.3\nnameserver 10.0.0.4\n")
  }
}
