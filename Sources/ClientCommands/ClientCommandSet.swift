package import ArgumentParser

/// The commands that talk to a cluster, in the order in which the help lists them.
package enum ClientCommandSet {
  package static var topLevel: [any ParsableCommand.Type] {
    [
      ComposeGroup.self, DockerGroup.self,
      StatusCommand.self, AlertCommand.self,
      StackCommand.self, ServiceCommand.self, ApplyCommand.self, TaskCommand.self, NodeCommand.self, ImageCommand.self,
      VolumeCommand.self, NetworkCommand.self, SecretCommand.self, ConfigCommand.self, RegistryCommand.self,
      IngressCommand.self, CertificateCommand.self,
      BackupCommand.self,
      OperationCommand.self, EventsCommand.self, StatsCommand.self, DashboardCommand.self, ContextCommand.self,
      AccessCommand.self, AuditCommand.self, DialStdioCommand.self,
    ]
  }

  /// Subcommands of `warren cluster`.
  package static var cluster: [any ParsableCommand.Type] {
    [
      ClusterCreate.self, ClusterUpgrade.self, ClusterInfo.self, ClusterJoinToken.self, ClusterRotateCA.self,
      ClusterBackup.self,
    ]
  }

  package static var version: any ParsableCommand.Type { VersionCommand.self }
}
