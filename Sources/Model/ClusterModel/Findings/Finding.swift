/// One statement in a deploy's plan or in an operation's result. Code branches on `kind`; `text` is only displayed.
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
    /// A node had data without a record, and a record now points to that data.
    case dataFound
    /// A partial restore could not read this file, or only a part of it.
    case fileUnreadable
    /// Warren gives up one of its own default ports, so that the service can publish it.
    case portYielded = 30
    /// Warren itself holds the port on some node, so the port is not published on every node.
    case portTaken = 40
    case notBuilt
    /// The deploy replaces a service that may belong to another project.
    case overwritten
    /// The service changes from Compose's life cycle to Swarm's, or the reverse.
    case lifeCycleChanged
    /// In a drill, the service has passed its checks on restored data.
    case drillHealthy = 50
    /// In a drill, the service has started, but it has no check to pass or is running without its data.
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

  /// A command with which the user can unblock a task that is waiting for the data in this finding.
  package enum Remedy: UInt8, Sendable {
    /// `volume adopt`: use this data, although a node that has not answered since a restore may have newer data.
    case adopt = 1
    /// `volume create`: start empty, although a node that has not answered since a restore may have data.
    case create
    /// `volume release`: start without this data.
    case release
    /// A deploy with `--use-local`: give a relative path another directory.
    case useLocal
    /// `volume update --no-standby`: remove the standby, which must be done before the volume can be released.
    case removeStandby
    /// `service update --constraint-rm`: remove the constraint that keeps the task off the node with its data.
    case removeConstraint
    /// `volume move`: move the volume to the node that has the slot's other data.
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
    case .portYielded, .drillHealthy: .info
    case .standby, .drillStarted, .drillSkipped: .warning
    case .notPublished, .portTaken, .notBuilt, .overwritten, .lifeCycleChanged: .warning
    case .missingExternal, .unplaceable, .orphaned, .dataLeft: .warning
    case .dataLeftBehind, .dataMissing, .dataShared, .dataFound, .fileUnreadable: .warning
    }
  }

  /// Whether the finding says what a change means for the data of a mount.
  package var isAboutData: Bool {
    [.dataKept, .dataNew, .dataLeftBehind, .dataMissing, .dataShared, .dataFound, .standby].contains(kind)
  }

  /// Whether the finding warns that a service would not run, or would not run as its file suggests.
  package var isServiceWarning: Bool {
    [.missingExternal, .unplaceable, .portTaken, .notBuilt, .overwritten, .lifeCycleChanged].contains(kind)
  }

  /// Whether the finding describes a change made by the transaction that applies the plan.
  package var isChange: Bool { [.created, .updated, .deleted, .disowned].contains(kind) }
}
