package import ArgumentParser
import DockerCommands

/// The commands that talk to a cluster, in the order in which the help lists them.
package enum ClientCommandSet {
  package static var applications: [any ParsableCommand.Type] {
    [
      ComposeGroup.self, StackCommand.self, ServiceCommand.self, ApplyCommand.self, DockerGroup.self, ImageCommand.self,
      RegistryCommand.self, SecretCommand.self, ConfigCommand.self, TakeoverCommand.self,
    ]
  }

  package static var publishing: [any ParsableCommand.Type] {
    [IngressCommand.self, CertificateCommand.self, NetworkCommand.self]
  }

  package static var data: [any ParsableCommand.Type] { [VolumeCommand.self, BackupCommand.self] }

  package static var monitoring: [any ParsableCommand.Type] {
    [
      StatusCommand.self, AlertCommand.self, EventsCommand.self, StatsCommand.self, DfCommand.self,
      DashboardCommand.self,
      TaskCommand.self, OperationCommand.self,
    ]
  }

  package static var access: [any ParsableCommand.Type] {
    [ContextCommand.self, AccessCommand.self, AuditCommand.self, DialStdioCommand.self]
  }

  package static var node: any ParsableCommand.Type { NodeCommand.self }

  /// Subcommands of `warren cluster`.
  package static var cluster: [any ParsableCommand.Type] {
    [
      ClusterCreate.self, ClusterUpgrade.self, ClusterInfo.self, ClusterJoinToken.self, ClusterRotateCA.self,
      ClusterBackup.self,
    ]
  }

  package static var version: any ParsableCommand.Type { VersionCommand.self }
}
