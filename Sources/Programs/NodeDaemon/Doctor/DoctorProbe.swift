import CLinux
import ChildProcess
import ClusterModel
import Containerd
import Foundation
import HostNetwork
import Restic

/// Collects `DoctorFacts` without changing the machine. Kernel features are tested in temporary namespaces.
struct DoctorProbe: Sendable {
  var dataDirectory: String
  var containerdSocket: String
  var hasOwnContainerd = false
  var network: NetworkConfiguration
  /// The addresses that the daemon will listen on, each with its purpose.
  var ports: [(port: PublishedPort, use: String)]
  /// The TCP ports that other nodes connect to; empty for a worker.
  var clusterPorts: [Int] = []
  var meshPort = Underlay.defaultPort
  /// The ports that Warren may give up to a task. Other nodes must be able to reach the fallback port of each.
  var secondPorts: [OwnPort] = []
  var yieldedPorts: [OwnPort] = []
  var runsContainers = true

  func facts() async -> DoctorFacts {
    let isRoot = geteuid() == 0
    async let overlay = trial(isRoot, "unshare", ["-m", "sh", "-c", Self.overlayScript])
    async let links = trial(isRoot, "unshare", ["-n", "sh", "-c", Self.linkScript])
    async let rules = trial(isRoot, "nft", ["-c", "-f", "-"], input: network.sampleRules)
    async let containerd = containerd()
    async let wireGuard = trial(isRoot, "unshare", ["-n", "ip", "link", "add", "trial", "type", "wireguard"])
    let report = NetworkReport.read(for: network)
    async let meshFilters = isRoot ? InputFilter.find(closing: [Int(report?.port ?? meshPort)], transport: "udp") : nil
    async let probeFilter = isRoot ? ProbeFilter.find(device: network.links.mesh, range: report?.range ?? "") : nil
    async let filters = isRoot ? ForwardFilter.find(for: network) : nil
    async let ipv4OnlyFilter = isRoot ? IPv4OnlyFilter.find(for: network) : nil
    async let inputFilters = isRoot ? InputFilter.find(closing: clusterPorts) : nil
    let vrrp = Keepalived(network: network).running
    async let vrrpFilter = isRoot ? VRRPFilter.find(for: vrrp) : nil
    let names = [
      "ip", "nft", "iptables", "conntrack", "nsenter", "setsid", "wireguard-go", "ssh", "rsync", "lego", "keepalived",
      "restic",
    ]
    let tools = names.filter { SearchPath().find($0) != nil }
    return DoctorFacts(
      isRoot: isRoot, kernel: Self.text("/proc/sys/kernel/osrelease").trimmingCharacters(in: .whitespacesAndNewlines),
      overlay: await overlay,
      links: await links, packetRules: await rules,
      namespaces: Set((try? FileManager.default.contentsOfDirectory(atPath: "/proc/self/ns")) ?? []),
      hasSeccomp: Self.text("/proc/sys/kernel/seccomp/actions_avail").contains("errno"), cgroups: Self.cgroups(),
      containerd: await containerd,
      hasRunc: SearchPath().find("runc") != nil, tools: Set(tools),
      forwards: Self.text("/proc/sys/net/ipv4/ip_forward").hasPrefix("1"),
      hasBridge: access("/sys/class/net/\(network.bridge)", F_OK) == 0, subnetProblem: subnetProblem(),
      sharesSubnetWithPodman: ["podman", "buildah"].contains { SearchPath().find($0) != nil }
        && network.subnet.overlaps(Self.podmanSubnet),
      forwardFilters: await filters,
      hasNameServer: !network.nameServers.isEmpty || ResolverConfiguration.hasNameServer(HostFiles.nodeResolver()),
      ports: ports.map {
        DoctorFacts.Port(number: $0.port.hostPort, use: $0.use, holder: HostPorts.holder(of: $0.port))
      }, disk: disk(),
      clock: Self.clock(), inputFilters: await inputFilters ?? [], meshFilters: await meshFilters ?? [],
      probeFilter: await probeFilter, ipv4OnlyFilter: await ipv4OnlyFilter, kernelWireGuard: await wireGuard,
      network: report, routes: HostRoutes.occupied(beside: network), yieldedPorts: yieldedPorts,
      secondPortFilters: isRoot ? await secondPortFilters() : [:], vrrp: vrrp, vrrpFilter: await vrrpFilter,
      guest: await guest(isRoot), outdatedRestic: await Restic.outdatedVersion(), kernelLimits: KernelLimit.all(),
      hasMeshDevice: if_nametoindex(network.links.mesh) != 0)
  }

  private func guest(_ isRoot: Bool) async -> DoctorFacts.Guest? {
    let ids = IDMap(Self.text("/proc/self/uid_map"))
    if ids.isComplete { return nil }
    // Test whether nested containers can run: a container runtime has to mount proc and sysfs for each one.
    let mounts = ["--mount-proc", "--pid", "--fork", "--net", "mount", "-t", "sysfs", "none", "/sys"]
    return DoctorFacts.Guest(
      idCount: ids.count, nesting: await trial(isRoot, "unshare", mounts),
      hasTunDevice: access("/dev/net/tun", F_OK) == 0)
  }

  private func secondPortFilters() async -> [OwnPort: InputFilter] {
    var filters: [OwnPort: InputFilter] = [:]
    for port in secondPorts {
      filters[port] = await InputFilter.find(closing: [Int(port.secondPort)], transport: "\(port.transport)")?.first
    }
    return filters
  }

  private static let podmanSubnet = IPv4Subnet(address: IPv4Address(bytes: [10, 88, 0, 0]), prefixLength: 16)
  private static let overlayScript =
    "mount -t tmpfs none /tmp && cd /tmp && mkdir a b c d && mount -t overlay none -o lowerdir=a,upperdir=b,workdir=c d"
  private static let linkScript =
    "ip link add warren0 type bridge && ip link add veth0 type veth peer name veth1 && ip link set veth0 master warren0"

  private func trial(_ isRoot: Bool, _ program: String, _ arguments: [String], input: String = "") async
    -> DoctorFacts.Trial
  {
    guard isRoot else { return .untried("needs root") }
    guard SearchPath().find(program) != nil else { return .fails("the program \(program) is not installed") }
    do {
      let output = try await Tool.run(program, arguments, input: input)
      guard !output.succeeded else { return .works() }
      return .fails(output.errors.split(separator: "\n").first.map(String.init) ?? "'\(program)' failed with no output")
    } catch {
      return .fails(WarrenError.message(of: error))
    }
  }

  private func containerd() async -> DoctorFacts.Containerd {
    var found = DoctorFacts.Containerd(
      binary: SearchPath().find("containerd"), socket: containerdSocket, answer: .fails("does not exist"))
    found.isOwn = hasOwnContainerd
    guard access(containerdSocket, F_OK) == 0 else { return found }
    do {
      found.answer = .works(try await ContainerdProbe.version(containerdSocket, within: .seconds(3)))
    } catch {
      found.answer = .fails(WarrenError.message(of: error))
    }
    return found
  }

  private func subnetProblem() -> String? {
    do {
      try HostRoutes.check(network)
      return nil
    } catch {
      return WarrenError.message(of: error)
    }
  }
}
