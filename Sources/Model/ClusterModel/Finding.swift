/// One statement of a plan, or of an operation's result. Code reads the kind; the text is only shown.
package struct Finding: Hashable, Sendable {
  package enum Kind: UInt8, Sendable {
    case created = 1
    case updated
    case deleted
    /// It is deleted once no task uses it.
    case pruned
    case kept
    case moved
    /// The file now calls it external.
    case disowned
    case missingExternal
    case unplaceable
    /// The file no longer has this service.
    case orphaned
    /// A directory could not be deleted from its node.
    case dataLeft
    /// A mount gets the data that it had.
    case dataKept
    /// A mount starts empty, or with what the image or its node has there.
    case dataNew
    /// Data stays where it is, and is no longer mounted.
    case dataLeftBehind
    /// Data is not where its record says, or is out of reach.
    case dataMissing
    /// A service of another file writes to it too.
    case dataShared
    /// A node has data that no record named, and one does now.
    case dataFound
    /// A partial restore could not read this file, or only a part of it.
    case fileUnreadable
    /// Warren gives one of its own ports to the service.
    case portYielded = 30
    /// Warren keeps the port on some node, so it is not published on all.
    case portTaken = 40
    case notBuilt
    /// The service may be that of another project.
    case overwritten
    /// Between Compose's and Swarm's.
    case lifeCycleChanged
    /// In a drill, the service has passed its checks on restored data.
    case drillHealthy = 50
    /// It has started, but it has no check or lacks its data.
    case drillStarted
    case drillSkipped
    /// What a standby covers, or why it would not help.
    case standby = 100
    /// The ingress cannot serve one of its host names, or clients cannot trust it yet.
    case notPublished = 140
  }

  package enum Severity: UInt8, Sendable {
    case info = 1
    case warning
  }

  package var kind: Kind
  package var object: ObjectName
  package var node: NodeID?
  /// Of data that is in the user's own directory on that node.
  package var path = ""
  /// `compose.yaml:3:5`, or empty.
  package var position = ""
  package var text: String

  /// - Parameter text: nil for the like of `network web is created`.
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

  /// Whether it says what a change means for the data of a mount.
  package var isAboutData: Bool {
    [.dataKept, .dataNew, .dataLeftBehind, .dataMissing, .dataShared, .dataFound, .standby].contains(kind)
  }

  /// Whether it warns that a service would not run, or not as its file suggests.
  package var isServiceWarning: Bool {
    [.missingExternal, .unplaceable, .portTaken, .notBuilt, .overwritten, .lifeCycleChanged].contains(kind)
  }

  /// Whether the plan's own transaction makes it true.
  package var isChange: Bool { [.created, .updated, .deleted, .disowned].contains(kind) }
}

extension ClusterVolume {
  /// `volume pgdata on node n1`, or `/srv/db on node n1`.
  package var placeText: String { (isPath ? path : "volume \(name)") + (nodeID.map { " on node \($0)" } ?? "") }

  package func finding(_ kind: Finding.Kind, _ text: String) -> Finding {
    var finding = Finding(kind, ObjectName(.volume, name), on: nodeID, text: text)
    finding.path = hostPath ?? ""
    return finding
  }
}
