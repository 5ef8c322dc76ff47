/// Where and how an administrator has deployed a stack from a git checkout, so that `stack follow` can repeat it. All
/// paths are absolute.
package struct StackSource: Hashable, Sendable {
  package var node: NodeID
  /// The top of the working tree, without symbolic links.
  package var checkout: String
  /// The project's directory.
  package var directory: String
  package var composeFiles: [String] = []
  package var environmentFiles: [String] = []
  package var profiles: [String] = []
  package var ignoresUnsupported = false
  /// The files, build contexts and mounts that are in the checkout. A change at or below one of them needs a deploy.
  package var inputs: [String] = []
  /// The inputs that only builds read. No container sees them change.
  package var buildInputs: [String] = []
  /// The names of the variables that had a value.
  package var variables: [String] = []
  /// The names of the variables that were not set, and had no default.
  package var missingVariables: [String] = []
  /// The digest of each file that the last deploy has read. Empty if that deploy was made before 0.8.0.
  package var digests: [String: String] = [:]
  /// The last commit that was deployed, or found to change nothing. Empty if it is unknown.
  package var commit = ""
  /// An earlier commit whose mounted files and builds the containers may still have, because a deploy by hand does not
  /// renew them. Empty if there is none.
  package var contentCommit = ""
  /// Whether a later commit has been deployed, and its outcome is not known.
  package var isUnfinished = false
  /// Whether someone has rolled the stack back since the last deploy by hand.
  package var wasRolledBack = false
  /// A followed checkout from which the stack was deployed, until a deploy by hand took other files. Empty if none.
  package var formerCheckout = ""
  package var failure: FollowFailure?

  /// The number of digits with which a commit is recorded and shown.
  package static let commitLength = 12

  package init(node: NodeID, checkout: String, directory: String) {
    self.node = node
    self.checkout = checkout
    self.directory = directory
  }

  /// Whether the stack's deploy may be that of another commit than `commit`.
  package var mayRunOtherCommit: Bool { isUnfinished || failure?.isBeforeDeploy == false }
}

/// Why a followed stack does not run the files of a commit.
package struct FollowFailure: Hashable, Sendable {
  package enum Kind: UInt8, Sendable, CaseIterable {
    /// The change is at fault.
    case failed = 1
    case notRehearsed
    /// Something other than the change has failed, such as the network.
    case outage
    /// A Compose file has gone, or an override file is new.
    case filesGone
    /// Another user or a container can write a Compose file.
    case writable
    /// The deploy would do something that the owner has to confirm, such as overwrite an edited file.
    case waiting
    /// The commit changes a file that another stack uses too, and that stack has not passed.
    case sharesFile
  }

  package var kind: Kind
  package var commit: String
  /// The first line of the commit's message.
  package var subject = ""
  /// The error. It may quote a container's output.
  package var reason: String
  /// The inputs that the stack has at that commit.
  package var inputs: [String] = []
  package var since = Timestamp(seconds: 0)
  /// When the last attempt ended in an outage.
  package var triedAt: Timestamp?
  /// Whether the stack still has the deploy of its source's commit.
  package var isBeforeDeploy = false
  /// Whether the stack's files could not be read. An env file outside git may be the cause, so each pass reads again.
  package var isOfReading = false

  package init(_ kind: Kind, commit: String, reason: String) {
    self.kind = kind
    self.commit = commit
    self.reason = reason
  }

  /// Whether the commit is tried again only after the stack's files have changed.
  package var isFinal: Bool { kind == .failed && !isOfReading || kind == .notRehearsed }

  /// When a commit is tried again after an outage. Each pass tries for ten minutes. Then the delay is half of the time
  /// that the outage has lasted, and at most an hour, because an attempt may build and rehearse.
  package var retryAt: Timestamp? {
    guard let triedAt, triedAt - since >= .seconds(600) else { return nil }
    return triedAt + min((triedAt - since) / 2, .seconds(3600))
  }
}
