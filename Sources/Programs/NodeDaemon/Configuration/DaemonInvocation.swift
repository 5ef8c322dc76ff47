package import ClusterModel

/// A daemon's command-line options. Settings that are not given come from the data directory.
package struct DaemonInvocation: Sendable {
  package var dataDir: String
  package var console: Console
  package var nodeID: String?
  /// The settings that apply to a node of any role.
  package var nodeSettings = DaemonSettings()
  /// The addresses to use as a manager. A worker stores them too, in case it is promoted.
  package var addresses = DaemonSettings()
  package var managerSettings = DaemonSettings()
  /// The value of `--cluster-range`, which is not a node setting because it belongs to the cluster.
  package var clusterRange: ClusterRange?
  /// The logging options, to be passed again when the daemon restarts itself in another role.
  package var logArguments: [String] = []
  /// Whether to hand the node to systemd instead of running it in this process.
  package var detaches = false

  package init(dataDir: String, console: Console) {
    self.dataDir = dataDir
    self.console = console
  }

  var settings: DaemonSettings { nodeSettings.completed(by: addresses).completed(by: managerSettings) }

  /// The first option that was given and applies to managers only.
  var managerOption: String? {
    let given = [
      ("--manager-only", managerSettings.managerOnly != nil), ("--socket", managerSettings.socket != nil),
      ("--node-down", managerSettings.nodeDownSeconds != nil), ("--raft-profile", managerSettings.raftProfile != nil),
      ("--cluster-range", clusterRange != nil),
    ]
    return given.first(where: \.1)?.0
  }
}
