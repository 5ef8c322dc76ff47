/// One message in a deploy's plan or an operation's result. Code must branch on `kind`; `text` is only for display.
package struct Finding: Hashable, Sendable {
  package enum Kind: UInt8, Sendable {
    case created = 1
    case updated
    case deleted
    /// The object will be deleted once no task uses it.
    case pruned
    case kept
    case moved
    /// The Compose file now declares the object as external, so it no longer belongs to the stack.
    case disowned
    case missingExternal
    case unplaceable
    /// The service is no longer in the Compose file.
    case orphaned
    /// A directory could not be deleted from its node.
    case dataLeft
    /// A mount keeps its existing data.
    case dataKept
    /// A mount starts empty, or with the files that the image or the node already has at that path.
    case dataNew
    /// Data stays where it is, and is no longer mounted.
    case dataLeftBehind
    /// Data is not where its record says, or is unreachable.
    case dataMissing
    /// A service from another Compose file also writes to the data.
    case dataShared
    /// Warren found existing data on a node that the store did not know about, and now uses that data.
    case dataFound
    /// A partial restore could not read this file, or only a part of it.
    case fileUnreadable
    /// Warren moves one of its own listeners off its default port, so that the service can publish that port.
    case portYielded = 30
    /// Says on which nodes a new or changed port answers public clients.
    case portAudience
    /// Warren itself holds the port on some node, so the port is not published on every node.
    case portTaken = 40
    case notBuilt
    /// The deploy replaces a service that may belong to another project.
    case overwritten
    /// The service changes from Compose's life cycle to Swarm's, or the reverse.
    case lifeCycleChanged
    /// The service ran a build, and now runs the image that its registry has under the new name.
    case buildReplaced
    /// The deploy would be refused, because Docker has the volume's data, or Swarm runs the service's stack.
    case leftInDocker
    /// In a drill, the service has passed its checks on restored data.
    case drillHealthy = 50
    /// In a restore drill, the service started but was not verified: it has no check, or it ran without its data.
    case drillStarted
    case drillSkipped
    /// Says which data a standby covers, or why a standby would not help.
    case standby = 100
    /// The ingress cannot serve one of the service's host names, or clients cannot trust its certificate yet.
    case notPublished = 140
  }

  package enum Severity: UInt8, Sendable {
    case info = 1
    case warning
  }

  /// A command that the user can run to unblock a task that cannot start because of the data in this finding.
  package enum Remedy: UInt8, Sendable {
    /// `volume adopt`: use this data, even though a node that is unreachable since a restore may have a newer copy.
    case adopt = 1
    /// `volume create`: start empty, even though a node that is unreachable since a restore may still have the data.
    case create
    /// `volume release`: start without this data.
    case release
    /// `deploy --use-local`: mount a different directory for the relative path.
    case useLocal
    /// `volume update --no-standby`: remove the standby, which must be done before the volume can be released.
    case removeStandby
    /// `service update --constraint-rm`: remove the constraint that keeps the task off the node with its data.
    case removeConstraint
    /// `volume move`: move the volume to the node that holds the replica's other volumes and bind mounts.
    case move
    /// `service update --mount-rm`: run without this data, which remains available to other services.
    case removeMount
  }

  package var kind: Kind
  package var object: ObjectName
  package var node: NodeID?
  /// The path of the data, if it is in the user's own directory on `node`.
  package var path = ""
  /// The position in the source file, such as `compose.yaml:3:5`. Empty if there is none.
  package var position = ""
  package var text: String
  package var remedy: Remedy?

  /// - Parameter text: the message. If nil, a default such as `network web is created` is used.
  package init(_ kind: Kind, _ object: ObjectName, on node: NodeID? = nil, text: String? = nil) {
    self.kind = kind
    self.object = object
    self.node = node
    self.text = text ?? "\(object) is \(kind)"
  }

  package var severity: Severity {
    switch kind {
    case .created, .updated, .deleted, .pruned, .kept, .moved, .disowned, .dataKept, .dataNew: .info
    case .portYielded, .portAudience, .drillHealthy: .info
    case .standby, .drillStarted, .drillSkipped: .warning
    case .notPublished, .portTaken, .notBuilt, .overwritten, .lifeCycleChanged, .buildReplaced: .warning
    case .missingExternal, .unplaceable, .orphaned, .dataLeft, .leftInDocker: .warning
    case .dataLeftBehind, .dataMissing, .dataShared, .dataFound, .fileUnreadable: .warning
    }
  }

  /// Whether the finding describes how a change affects the data in a volume or bind mount.
  package var isAboutData: Bool {
    [.dataKept, .dataNew, .dataLeftBehind, .dataMissing, .dataShared, .dataFound, .standby].contains(kind)
  }

  /// Whether the finding warns that a service would not run, or would not run as its file suggests.
  package var isServiceWarning: Bool {
    [
      .missingExternal, .unplaceable, .portTaken, .notBuilt, .overwritten, .lifeCycleChanged, .buildReplaced,
      .leftInDocker,
    ].contains(kind)
  }

  /// Whether the finding reports a change to a stored object that takes effect in the deploy's own transaction.
  package var isChange: Bool { [.created, .updated, .deleted, .disowned].contains(kind) }
}
