/// Work of several steps that the leader carries out with no client connected. It holds all that the next leader needs
/// to finish it or to undo it.
package struct ClusterOperation: Hashable, Sendable, Identifiable {
  package enum Kind: UInt8, Sendable {
    case moveVolume = 1
    case drainNode
    /// Keeps the volume's users stopped while clients read it.
    case exportVolume
    case deleteStack
    case pruneStack
    case restoreBackup
    case failOver
  }

  package enum State: UInt8, Sendable {
    case running = 1
    case cancelling
    case succeeded
    case failed
    case cancelled
  }

  package enum Step: UInt8, Sendable {
    case waiting = 1
    case stopping
    case copying
    /// Its effect is committed and cannot be cancelled.
    case cleaningUp
  }

  package struct Failure: Hashable, Sendable {
    package var code: WarrenError.Code
    package var message: String

    package init(_ error: WarrenError) {
      code = error.code
      message = error.description.clipped(toBytes: 4096)
    }

    package var error: WarrenError { WarrenError(code, message) }
  }

  package var id: OperationID
  package var meta = Meta()
  package var kind: Kind
  /// The name of its volume, node or stack.
  package var subject: String
  package var state = State.running
  package var step = Step.waiting
  /// What it has done and left so far.
  package var findings: [Finding] = []
  package var failure: Failure?

  /// Nil lets the leader choose.
  package var requestedNode: NodeID?
  /// Of the current or last copy.
  package var targetNode: NodeID?
  /// The names of the volumes of the current or last copy.
  package var volumes: [String] = []
  /// How often that copy has been begun.
  package var attempts = 0
  package var drainGrace = Duration.zero

  /// The services of the stack that are deleted.
  package var services: [ServiceID] = []
  /// The networks, secrets and configs that a prune deletes.
  package var pruned: [ObjectName] = []
  package var deletesVolumes = false
  package var skipsTrash = false

  package var restore: RestoreRequest?
  /// Paths whose files are being fetched or replaced. They are undone unless the restore commits.
  package var stagedPaths: [DataLocation] = []
  /// Paths whose replaced files are still to go to the trash.
  package var switchedPaths: [DataLocation] = []

  package var failover: FailoverRequest?

  /// Directories that are being written. A transaction that is still in flight may switch a volume to one.
  package var copies: [DataLocation] = []
  /// Directories that a committed transaction has given up, and that are still to be deleted.
  package var garbage: [DataLocation] = []
  package var unknown = UnknownFields()

  package init(id: OperationID, kind: Kind, subject: String) {
    self.id = id
    self.kind = kind
    self.subject = subject
  }

  package var isFinished: Bool { state != .running && state != .cancelling }

  /// `move of volume pgdata`.
  package var title: String {
    switch kind {
    case .moveVolume: "move of volume \(subject)"
    case .drainNode: "drain of node \(subject)"
    case .exportVolume: "export of volume \(subject)"
    case .deleteStack: "deletion of stack \(subject)"
    case .pruneStack: "prune of stack \(subject)"
    case .restoreBackup: "restore of \(subject)"
    case .failOver: "failover of volume \(subject)"
    }
  }
}

package typealias OperationID = Identifier<ClusterOperation>
