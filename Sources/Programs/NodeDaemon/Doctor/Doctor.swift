import ClusterModel
import Containerd
import HostNetwork
import WarrenAPI
import WarrenProto

/// Checks whether this machine can run a node.
package enum Doctor {
  /// - Parameter settings: the settings from the command line. The data directory supplies the rest.
  package static func checks(dataDir: String, settings: DaemonSettings) async throws -> [DoctorCheck] {
    let probe = try probe(dataDir, settings)
    guard probe.runsContainers else { return DoctorRules.managerOnlyChecks(await probe.facts()) }
    let machine = DoctorRules.checks(await probe.facts())
    // If containerd does not answer, assume that no task runs.
    let memos = try? await withDeadline(.seconds(5)) { try await ContainerdProbe.memos(probe.containerdSocket) }
    let tasks = (memos ?? []).compactMap { try? ClusterTask(wire: Warren_V1_Task(serializedBytes: $0)) }
    return await machine + DockerCheck.checks(beside: tasks, dataDirectory: dataDir) + BuilderCheck.checks(for: tasks)
  }

  private static func probe(_ dataDir: String, _ said: DaemonSettings) throws -> DoctorProbe {
    // If the user cannot read the data directory, check the default settings. A check reports that root is needed.
    let stored = try? DataDirectory(dataDir).settings()
    var settings = said.completed(by: stored ?? DaemonSettings())
    if stored == nil {
      settings.chooseSubnet()
      settings.avoidPortsOfSwarm()
    }
    let daemon = try DaemonConfiguration(nodeID: "doctor", dataDirectory: dataDir, settings: settings)
    let ports = daemon.metricsAddress.map { configured in
      let address = daemon.current(configured, of: .metrics)
      let host = IPAddressText.isValid(address.host) ? address.host : ""
      return (
        port: PublishedPort(hostIP: host, hostPort: UInt16(address.port), containerPort: 0), use: "metrics and health"
      )
    }
    let own = daemon.containerdAddress == nil ? ContainerdDaemon.ownSocket(in: "\(dataDir)/containerd") : nil
    var clusterPorts = [daemon.current(daemon.apiListener, of: .api), daemon.current(daemon.raftListener, of: .raft)]
      .map(\.port)
    if case .worker? = try? DataDirectory(dataDir).occupant() { clusterPorts = [] }
    let secondPorts = ((clusterPorts.isEmpty ? [] : [OwnPort.api, .raft]) + [.mesh]).filter(daemon.canYield)
    return DoctorProbe(
      dataDirectory: dataDir, containerdSocket: daemon.containerdAddress ?? own ?? "/run/containerd/containerd.sock",
      hasOwnContainerd: own != nil, network: try daemon.network(), ports: ports.map { [$0] } ?? [],
      clusterPorts: clusterPorts, meshPort: daemon.meshPort ?? Underlay.defaultPort, secondPorts: secondPorts,
      yieldedPorts: daemon.defaultPorts.filter(daemon.hasYielded), runsContainers: settings.managerOnly != true)
  }
}
