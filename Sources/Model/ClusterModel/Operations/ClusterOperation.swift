/// Work of several steps that the leader carries out. The record holds everything that the next leader needs to finish
/// or undo it.
package struct ClusterOperation: Hashable, Sendable, Identifiable {
  package enum State: UInt8, Sendable {
    case running = 1
    case cancelling
    case succeeded
    case failed
    case cancelled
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
  package var work: Work
  /// The name of the volume, node or stack that the operation works on.
  package var subject: String
  package var state = State.running
  /// The results so far: what the operation has done, and what it has left behind.
  package var findings: [Finding] = []
  package var failure: Failure?

  /// The destination node of the data transfer that is running, or that ran last.
  package var targetNode: NodeID?
  /// The names of the volumes in the data transfer that is running, or that ran last.
  package var volumes: [String] = []
  /// The number of attempts at the data transfer that is running, or that ran last.
  package var attempts = 0
  /// The destination directories being written. An in-flight transaction may still point a volume at one of them.
  package var copies: [DataLocation] = []
  /// The directories that the committed state no longer refers to, and that still have to be deleted.
  package var garbage: [DataLocation] = []
  package var unknown = UnknownFields()

  package init(id: OperationID, _ work: Work, subject: String) {
    self.id = id
    self.work = work
    self.subject = subject
  }

  package var isFinished: Bool { state != .running && state != .cancelling }

  /// The operation's name in messages, such as `move of volume pgdata`.
  package var title: String {
    switch kind {
    case .moveVolume: "move of volume \(subject)"
    case .drainNode: "drain of node \(subject)"
    case .exportVolume: "export of volume \(subject)"
    case .deleteStack: "deletion of stack \(subject)"
    case .pruneStack: "prune of stack \(subject)"
    case .restoreBackup: "restore of \(subject)"
    case .failOver: "failover of volume \(subject)"
    case .importVolume: "import of volume \(subject)"
    case .deleteVolume: "deletion of volume \(subject)"
    case .undeleteVolume: "undelete of volume \(subject)"
    case .drill: "drill of stack \(subject)"
    case .updateStack: "update of stack \(subject)"
    }
  }

  /// - Throws: the operation's failure, or `cancelled` if it was cancelled.
  package func requireSuccess() throws(WarrenError) {
    if let failure { throw failure.error }
    if state == .cancelled { throw WarrenError(.cancelled, cancellationText) }
  }

  package var cancellationText: String {
    let result =
      switch kind {
      case .moveVolume, .failOver: "the volume stays where it was"
      case .drainNode: "the node's availability is unchanged, and its remaining volumes stay"
      case .restoreBackup: restore?.scope == .lost ? "the rest stays missing" : "the data is as it was"
      case .importVolume, .undeleteVolume: "the data is as it was"
      case .drill: "its copy is removed"
      case .updateStack: "the stack is unchanged"
      case .exportVolume, .deleteStack, .pruneStack, .deleteVolume: "nothing more is changed"
      }
    return "the \(title) was cancelled; \(result)"
  }
}

package typealias OperationID = Identifier<ClusterOperation>
