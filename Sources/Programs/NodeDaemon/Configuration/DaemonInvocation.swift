package import ClusterModel

/// What the command line says about a daemon. Settings that it leaves out come from the data directory.
package struct DaemonInvocation: Sendable {
  package var dataDir: String
  package var console: Console
  package var nodeID: String?
  /// For a node of any role.
  package var nodeSettings = DaemonSettings()
  /// A manager's addresses. A worker keeps them for when it is promoted.
  package var addresses = DaemonSettings()
  package var managerSettings = DaemonSettings()
  /// From `--cluster-range`. It belongs to the cluster, so it is not among the settings.
  package var clusterRange: ClusterRange?
  /// The logging options, to be repeated when the daemon restarts itself in another role.
  package var logArguments: [String] = []
  /// Hand the node to systemd instead of running it.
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
