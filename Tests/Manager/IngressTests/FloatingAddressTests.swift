import ClusterModel
import ClusterStore
import Testing

@testable import Ingress
@testable import ManagerTestKit

@Suite struct FloatingAddressTests {
  private let ip = IPv4Address(bytes: [192, 168, 1, 50])
  private var site: AlertSite
  private var free = AddressProbe()

  init() throws {
    site = try AlertSite()
    free.subnet = try IPv4Subnet("192.168.1.0/24")
    free.hasKeepalived = true
    try site.cluster.addNode("n2")
    try site.cluster.addNode("n3")
    for (index, address) in ["192.168.1.11", "192.168.1.12", "172.16.0.13"].enumerated() {
      var underlay = Underlay(publicKey: Array(repeating: UInt8(index), count: 32))
      underlay.addresses = [address, "fd00::\(index)"]
      try site.change(node: NodeID("n\(index + 1)")) { $0.description.underlay = underlay }
    }
  }

  private var kinds: [String] { site.kinds.filter { $0.hasPrefix("address-") || $0.hasPrefix("keepalived-") } }

  private mutating func enable() throws {
    var cluster = try #require(site.cluster.view.cluster)
    cluster.ingress = IngressSettings(email: "a@example.com")
    cluster.ingress?.address = FloatingAddress(ip: ip, subnet: IPv4Subnet(address: ip, prefixLength: 24))
    try site.cluster.update { try $0.put(cluster) }
  }

  private mutating func report(_ node: NodeID, _ state: AddressStatus.State, for other: IPv4Address? = nil) throws {
    let status = AddressStatus(ip: other ?? ip, state: state)
    try site.change(node: node) { $0.description.floatingAddress = status }
  }

  private func choose(_ text: String, _ probes: [NodeID: AddressProbe]) throws(WarrenError) -> AddressChoice {
    let ip = try FloatingAddress.parse(text)
    return try AddressChoice(ip, candidates: ["n1", "n2", "n3"], probes: probes, in: site.cluster.view)
  }

  private func refusal(_ text: String, _ probes: [NodeID: AddressProbe]) -> String {
    do { _ = try choose(text, probes) } catch { return error.message }
    return ""
  }

  @Test(arguments: [
    ("", "not an IPv4"), ("192.168.1.050", "not an IPv4"), ("192.168.1.50:80", "not an IPv4"), ("fd00::1", "IPv6"),
    ("192.168.1.50/24", "prefix length"), ("127.0.0.2", "reserved"), ("224.0.0.18", "reserved"),
    ("192.168.1.0", "network address"), ("192.168.1.255", "broadcast address"), ("192.168.2.50", "network of no node"),
    ("192.168.1.12", "in use by node n2"),
  ])
  func anUnusableFloatingAddressIsRefused(text: String, reason: String) {
    #expect(refusal(text, ["n1": free]).contains(reason))
  }

  @Test mutating func aFloatingAddressIsRefusedIfAMachineOutsideTheClusterAlreadyUsesIt() throws {
    var answered = free
    answered.answeredBy = "02:00:00:00:00:07"
    var held = free
    held.isHeld = true
    #expect(refusal("\(ip)", ["n1": free, "n2": answered]).contains(answered.answeredBy))
    #expect(refusal("\(ip)", ["n1": held, "n2": answered]).isEmpty)
    try enable()
    #expect(refusal("\(ip)", ["n2": answered]).isEmpty)
  }

  @Test func aFloatingAddressRequiresKeepalivedOnAtLeastOneNodeInItsLAN() throws {
    var lacking = free
    lacking.hasKeepalived = false
    #expect(refusal("\(ip)", ["n1": lacking]).contains("install keepalived' on n1"))
    let choice = try choose("\(ip)", ["n1": lacking, "n2": free, "n3": AddressProbe()])
    #expect(choice.address.subnet == free.subnet)
    #expect(choice.warnings.count == 3)
    #expect(choice.warnings.last == "only n2 can hold 192.168.1.50, so it cannot move")
  }

  @Test mutating func keepalivedListsTheOtherWorkersOnTheLANAsPeersEvenIfTheyAreDown() throws {
    #expect(AddressProjection.addressRecords(of: "n1", in: site.cluster.view).isEmpty)
    try enable()
    try site.lose("n2")
    let plan = AddressPlan(ip: ip, peers: [IPv4Address("192.168.1.12")!])
    #expect(AddressProjection.addressRecords(of: "n1", in: site.cluster.view) == [IngressRecord.address(plan)])
  }

  @Test mutating func aConflictIsReportedOnlyWhileTwoLiveNodesKeepHoldingTheFloatingAddress() throws {
    try enable()
    try report("n1", .holding)
    try site.pass(60)
    try report("n2", .holding)
    try site.pass(20)
    #expect(kinds.isEmpty)
    try site.pass(20)
    #expect(kinds == ["address-conflict"])
    try site.lose("n1")
    #expect(kinds.isEmpty)
  }

  @Test mutating func aConditionIsRaisedIfNoNodeHoldsTheFloatingAddressAfterTheElection() throws {
    try enable()
    try report("n1", .holding, for: IPv4Address("192.168.1.49"))
    try report("n2", .keepalivedMissing)
    #expect(kinds == ["address-unheld", "keepalived-down"])
    try report("n2", .backup)
    #expect(kinds.isEmpty)
    try site.pass(40)
    #expect(kinds == ["address-unheld"])
  }

  @Test mutating func aFloatingAddressHeldByALostNodeRaisesACondition() throws {
    try enable()
    try report("n1", .holding)
    try report("n2", .backup)
    try site.lose("n1")
    try site.pass(60)
    #expect(kinds == ["address-stale"])
    try report("n2", .proxyNotReady)
    #expect(kinds == ["address-unheld"])
  }
}
