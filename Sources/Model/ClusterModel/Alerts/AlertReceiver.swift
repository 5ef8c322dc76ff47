/// A URL that the leader sends conditions or heartbeats to.
package struct AlertReceiver: Hashable, Sendable, Identifiable {
  package enum Format: UInt8, Sendable, CaseIterable { case json = 1, ntfy, slack, discord, heartbeat, email }

  package var id: Identifier<AlertReceiver>
  package var meta = Meta()
  package var name: String
  package var format = Format.json
  /// How long a condition must last before it is sent.
  package var after = Duration.seconds(60)
  /// If not empty, the receiver gets alerts only for conditions that affect this stack.
  package var stack = ""
  package var sealedURL: [UInt8] = []
  /// The part of the URL that may be shown.
  package var redactedURL = ""
  /// The messages that were sent or are due. They are stored so that a new leader neither repeats nor loses a message.
  package var notices: [AlertNotice] = []
  /// Nil if the last delivery succeeded.
  package var failure: DeliveryFailure?
  package var unknown = UnknownFields()

  package init(id: ID, name: String) {
    self.id = id
    self.name = name
  }
}
