package import ArgumentParser

/// The commands that run or repair the node on this machine, in the order in which the help lists them.
package enum NodeCommandSet {
  package static var topLevel: [any ParsableCommand.Type] {
    [ManagerCommand.self, WorkerCommand.self, StartCommand.self, LeaveCommand.self, ResetCommand.self]
  }

  package static var clusterInit: any ParsableCommand.Type { ClusterInit.self }

  /// Subcommands of `warren cluster` that work while the daemon is stopped.
  package static var clusterRepair: [any ParsableCommand.Type] { [ClusterRestore.self, ClusterRecover.self] }

  package static var doctor: any ParsableCommand.Type { DoctorCommand.self }
}
