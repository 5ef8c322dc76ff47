import ClusterModel
import Listeners
import ProgramSupport

extension DaemonSettings {
  /// Gives a new manager on a node of Swarm its second ports. Swarm needs 7946 on every node, even if its daemon is
  /// stopped now, and holds 8080 there if any service publishes it. The choice is stored, so that the manager's address
  /// stays the same when Swarm is gone.
  mutating func avoidPortsOfSwarm() {
    guard DockerInstallation.all().contains(where: \.isInSwarm) else { return }
    let api = HostPort(host: "", port: Int(OwnPort.api.port))
    let hasAPI = besideSwarm?.contains(.api) != true && (try? TCPListener.check([(api, .api)])) != nil
    besideSwarm = hasAPI ? [.raft] : [.raft, .api]
  }

  /// The port of a listener whose address was not given.
  func number(of port: OwnPort) -> UInt16 { besideSwarm?.contains(port.use) == true ? port.secondPort : port.port }
}
