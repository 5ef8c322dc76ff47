package import ClusterModel
import Foundation

/// The daemon's network status, written to /run so that `warren doctor` can read it without a manager.
package struct NetworkReport: Codable, Equatable, Sendable {
  package var range: String?
  /// Whether the node has been assigned an address block from the cluster's range.
  package var isMember = false
  /// The WireGuard port; nil while the cluster has no other node.
  package var port: UInt16?
  /// Why the mesh is down although the node needs it.
  package var problem: String?
  /// The ids of the peers that are reached through a relay.
  package var relayed: [String] = []
  package var unreachable: [String] = []
  /// The peers that are reachable, but whose firewall drops probes.
  package var droppingProbes: [String] = []

  package init() {}

  package init(range: ClusterRange?, isMember: Bool, mesh: Mesh.Report) {
    (self.range, self.isMember, problem) = (range?.description, isMember, mesh.problem)
    port = mesh.paths.isEmpty ? nil : mesh.port
    relayed = mesh.paths.filter { $0.value == .relayed }.map(\.key.rawValue).sorted()
    unreachable = mesh.health.filter(\.value.isSilent).map(\.key.rawValue).sorted()
    droppingProbes = mesh.droppingProbes.map(\.rawValue)
  }

  /// Reads the report; nil when no daemon has run since the machine started.
  package static func read(for configuration: NetworkConfiguration) -> NetworkReport? {
    FileManager.default.contents(atPath: configuration.runPath("json")).flatMap {
      try? JSONDecoder().decode(Self.self, from: $0)
    }
  }

  package func write(for configuration: NetworkConfiguration) throws {
    try JSONEncoder().encode(self).write(to: URL(filePath: configuration.runPath("json")), options: .atomic)
  }
}
