import ClusterModel
import Foundation
import Testing

@testable import HostNetwork
@testable import NodeCommands
@testable import NodeDaemon

@Suite struct DoctorRulesTests {
  private static let healthy = DoctorFacts(
    isRoot: true, kernel: "6.1.0", overlay: .works(), links: .works(), packetRules: .works(),
    namespaces: ["ipc", "mnt", "net", "pid", "uts", "user"],
    hasSeccomp: true, cgroups: .init(version: 2),
    containerd: .init(binary: "/usr/bin/containerd", socket: "/run/c.sock", answer: .works("1.6.20~ds1")),
    hasRunc: true,
    tools: ["ip", "nft", "iptables", "conntrack", "nsenter", "setsid", "restic", "rsync", "lego", "keepalived"],
    forwards: true, hasBridge: true,
    subnetProblem: nil, sharesSubnetWithPodman: false, forwardFilters: [], hasNameServer: true,
    ports: [.init(number: 9090, use: "metrics and health", holder: nil)],
    disk: .init(path: "/var/lib", freeBytes: 10 << 30, freeFiles: 1 << 20),
    clock: .init(now: 1_800_000_000, isSynchronised: true), kernelWireGuard: .works())

  @Test func doctorGivesAHintButNoWarningIfTheFirewallBlocksAnUnusedFallbackPort() {
    var facts = Self.healthy
    facts.yieldedPorts = [.api]
    facts.secondPortFilters[.mesh] = InputFilter(table: "ip filter", chain: "INPUT", isUFW: true, closedPorts: [24784])
    let text = "8080 is yielded to a task, 24781 serves the API; to publish 51820 in a cluster: ufw allow 24784/udp"
    #expect(DoctorRules.secondPorts(facts) == .ok("second ports", text))
  }

  @Test func doctorInAnUnprivilegedContainerSuggestsFixesOnTheHost() {
    var facts = Self.healthy
    facts.guest = .init(idCount: 65536, nesting: .works(), hasTunDevice: false)
    #expect(DoctorRules.checks(facts).allSatisfy { $0.outcome == .ok })
    facts.guest?.nesting = .fails("mount: permission denied")
    facts.kernelWireGuard = .fails("unknown device type")
    facts.tools.insert("wireguard-go")
    facts.clock.isSynchronised = false
    let problems = DoctorRules.checks(facts).filter { $0.outcome != .ok }
    #expect(
      problems.map(\.name) == ["nesting", "WireGuard", "time"] && problems.allSatisfy { $0.fix.contains("host") })
  }

  @Test func aHealthyMachinePassesEveryDoctorCheck() {
    #expect(DoctorRules.checks(Self.healthy).allSatisfy { $0.outcome == .ok && $0.fix.isEmpty })
  }

  @Test func doctorPassesNoFirewallCheckIfItCannotReadTheRules() {
    var facts = Self.healthy
    facts.forwardFilters = nil
    let problems = DoctorRules.checks(facts).filter { $0.outcome != .ok }
    #expect(problems.map(\.name) == ["firewall", "cluster ports"])
    #expect(problems.allSatisfy { $0.outcome == .warning && $0.fix.contains("as root") })
  }

  struct Case: Sendable, CustomTestStringConvertible {
    let check: String
    let outcome: DoctorCheck.Outcome
    let fix: String
    let change: @Sendable (inout DoctorFacts) -> Void
    var testDescription: String { "\(check): \(fix)" }

    init(
      _ check: String, _ outcome: DoctorCheck.Outcome, _ fix: String,
      _ change: @escaping @Sendable (inout DoctorFacts) -> Void
    ) {
      (self.check, self.outcome, self.fix, self.change) = (check, outcome, fix, change)
    }
  }

  private static let cases: [Case] = [
    Case("root", .failure, "sudo") { $0.isRoot = false },
    Case("overlayfs", .failure, "modprobe overlay") { $0.overlay = .fails("unknown filesystem type") },
    Case("overlayfs", .warning, "as root") { $0.overlay = .untried("needs root") },
    Case("bridge and veth", .failure, "modprobe bridge") { $0.links = .fails("Operation not supported") },
    Case("nftables", .failure, "numgen") { $0.packetRules = .fails("no such file") },
    Case("namespaces", .failure, "kernel") { $0.namespaces = ["ipc", "mnt", "pid", "uts"] },
    Case("seccomp", .failure, "CONFIG_SECCOMP_FILTER") { $0.hasSeccomp = false },
    Case("cgroups", .warning, "cgroup_enable=memory") { $0.cgroups.missing = [.memory] },
    Case("cgroups", .warning, "pids cgroup") { $0.cgroups.missing = [.pids] },
    Case("cgroups", .warning, "swapaccount=1") { $0.cgroups.missing = [.swap] },
    Case("cgroups", .warning, "CONFIG_CFS_BANDWIDTH") { $0.cgroups.missing = [.cpuQuota] },
    Case("cgroups", .failure, "mount") { $0.cgroups = .init(version: 0) },
    Case("containerd", .failure, "apt-get install containerd") {
      $0.containerd = .init(binary: nil, socket: "/s", answer: .fails("does not exist"))
    },
    Case("containerd", .warning, "systemctl start") { $0.containerd.answer = .fails("does not exist") },
    Case("containerd", .failure, "1.6 or newer") { $0.containerd.answer = .works("1.4.13") },
    Case("runtime", .failure, "apt-get install runc") { $0.hasRunc = false },
    Case("mesh", .warning, "systemctl start warren") { facts in
      facts.network = NetworkReport()
      facts.network?.port = 51820
      facts.hasMeshDevice = false
    },
    Case("WireGuard", .warning, "apt-get install wireguard-go") { $0.kernelWireGuard = .fails("Unknown device type") },
    Case("mesh", .warning, "ufw allow 51820/udp") {
      $0.meshFilters = [InputFilter(table: "ip filter", chain: "INPUT", isUFW: true, closedPorts: [51820])]
    },
    Case("mesh", .warning, "nft insert rule inet own input ip saddr 10.72.0.0/13") { facts in
      facts.network = NetworkReport()
      facts.network?.port = 51820
      facts.network?.range = "10.72.0.0/13"
      facts.network?.isMember = true
      facts.probeFilter = ProbeFilter(table: "inet own", chain: "input")
    },
    Case("mesh", .warning, "open UDP 51821") { facts in
      facts.network = NetworkReport()
      facts.network?.port = 51821
      facts.network?.unreachable = ["edge-2"]
    },
    Case("cluster range", .failure, "remove that route") { facts in
      facts.network = NetworkReport()
      facts.network?.range = "10.72.0.0/13"
      facts.routes = ["10.75.0.0/24"].compactMap { try? IPv4Subnet($0) }
    },
    Case("cluster range", .warning, "--cluster-range") {
      $0.routes = ["10.0.0.0/8", "198.18.0.0/24"].compactMap { try? IPv4Subnet($0) }
    },
    Case("programs", .failure, "apt-get install iproute2 nftables") { $0.tools.subtract(["ip", "nft"]) },
    Case("programs", .warning, "apt-get install conntrack") { $0.tools.subtract(["iptables", "conntrack"]) },
    Case("backups", .warning, "restic 0.14 or later") { $0.outdatedRestic = "0.12.1" },
    Case("kernel limits", .ok, "") { $0.kernelLimits = [KernelLimit(subject: "neighbours", used: 800, limit: 1024)] },
    Case("kernel limits", .warning, "fs.inotify.max_user_instances=512") {
      $0.kernelLimits = [
        KernelLimit(subject: "inotify instances", used: 110, limit: 128, setting: "fs.inotify.max_user_instances")
      ]
    },
    Case("kernel limits", .warning, "ulimit -n") {
      $0.kernelLimits = [KernelLimit(subject: "open files of warren", used: 1000, limit: 1024)]
    },
    Case("forwarding", .failure, "ip_forward=1") { $0.forwards = false },
    Case("forwarding", .ok, "") {
      $0.forwards = false
      $0.hasBridge = false
    },
    Case("container subnet", .failure, "--cni-subnet") { $0.subnetProblem = "overlaps" },
    Case("containerd", .warning, "systemctl start warren") {
      $0.containerd = .init(
        binary: "/usr/bin/containerd", socket: "/own.sock", answer: .fails("does not exist"), isOwn: true)
    },
    Case("cluster ports", .warning, "ufw allow 7946/tcp") {
      $0.inputFilters = [InputFilter(table: "ip filter", chain: "INPUT", isUFW: true, closedPorts: [7946])]
    },
    Case("container subnet", .warning, "podman is used") { $0.sharesSubnetWithPodman = true },
    Case("firewall", .warning, "--zone=trusted --add-interface=wrn+") {
      $0.forwardFilters = [ForwardFilter(table: "inet firewalld", chain: "filter_FORWARD", interfaces: ["wrn*"])]
    },
    Case("firewall", .warning, "nft insert rule inet filter forward oifname warren0 ct status dnat accept") {
      $0.forwardFilters = [ForwardFilter(table: "inet filter", chain: "forward", interfaces: ["warren0"])]
    },
    Case("firewall", .warning, "iptables -I FORWARD -i warren0") {
      $0.forwardFilters = [ForwardFilter(table: "ip filter", chain: "FORWARD", interfaces: ["warren0"])]
    },
    Case("name servers", .warning, "--dns") { $0.hasNameServer = false },
    Case("standbys", .warning, "apt-get install rsync") { $0.tools.remove("rsync") },
    Case("certificates", .warning, "apt-get install lego") { $0.tools.remove("lego") },
    Case("floating address", .warning, "apt-get install keepalived") { $0.tools.remove("keepalived") },
    Case("port 9090", .warning, "--metrics-addr") { $0.ports[0].holder = "prometheus (pid 7)" },
    Case("port 9090", .ok, "") { $0.ports[0].holder = "warren (pid 7)" },
    Case("disk", .failure, "warren df") { $0.disk?.freeBytes = 100 << 20 },
    Case("disk", .warning, "2 GiB") { $0.disk?.freeBytes = 1 << 30 },
    Case("disk", .failure, "remove files") { $0.disk?.freeFiles = 3 },
    Case("disk", .failure, "writable") { $0.disk?.isReadOnly = true },
    Case("disk", .failure, "--data-dir") { $0.disk = nil },
    Case("time", .failure, "set it") { $0.clock.now = 0 },
    Case("time", .warning, "chrony") { $0.clock.isSynchronised = false },
    Case("time", .warning, "timedatectl") { $0.clock.isSynchronised = nil },
  ]

  @Test(arguments: cases) func doctorReportsEachProblemWithItsFix(_ wrong: Case) throws {
    var facts = Self.healthy
    wrong.change(&facts)
    let checks = DoctorRules.checks(facts)
    let check = try #require(checks.first { $0.name == wrong.check })
    #expect(check.outcome == wrong.outcome)
    #expect(wrong.fix.isEmpty ? check.fix.isEmpty : check.fix.contains(wrong.fix))
    // All other checks still pass.
    #expect(checks.filter { $0.name != wrong.check }.allSatisfy { $0.outcome == .ok })
  }

  @Test(arguments: [("1.6.20~ds1", true), ("v2.1.4", true), ("1.5.9", false), ("1.10.0", true), ("unknown", true)])
  func containerdVersionsAreComparedNumericallyAndAnUnknownVersionIsAccepted(_ version: String, _ expected: Bool) {
    #expect(DoctorRules.isAtLeast(1, 6, version) == expected)
  }

  @Test func doctorPrintsATableOrJSONAndInQuietModeOnlyTheNamesOfFailedChecks() throws {
    let checks = [
      DoctorCheck.ok("root", "runs as root"), .warning("time", "the clock is not synchronised", fix: "install chrony"),
    ]
    #expect(
      try DoctorReport.render(checks, format: .table, quiet: false)
        == "CHECK   STATUS    DETAIL\nroot    ok        runs as root\ntime    warning   the clock is not synchronised\n"
        + "\nTo fix:\n  time: install chrony\n")
    #expect(try DoctorReport.render(checks, format: .table, quiet: true) == "time\n")
    let json = try DoctorReport.render(checks, format: .json, quiet: false)
    #expect(
      try JSONDecoder().decode([[String: String]].self, from: Data(json.utf8)) == [
        ["name": "root", "outcome": "ok", "detail": "runs as root", "fix": ""],
        ["name": "time", "outcome": "warning", "detail": "the clock is not synchronised", "fix": "install chrony"],
      ])
  }
}
