/// The orders of a certificate that have failed in a row.
package struct OrderFailure: Hashable, Sendable {
  /// Of the last one, such as `dns`. It is text, so that a version can store causes that it does not know.
  package var cause = ""
  /// What lego said, without credentials.
  package var detail = ""
  package var count = 0
  package var since: Timestamp
  package var lastAt = Timestamp.epoch
  /// A digest of the settings and the secret's version that the last one used. Others end the backoff.
  package var inputs = ""
  /// Where its names pointed before the order; empty for nowhere, and nil if that is not known.
  package var addresses: String?

  package init(since: Timestamp) { self.since = since }
}
