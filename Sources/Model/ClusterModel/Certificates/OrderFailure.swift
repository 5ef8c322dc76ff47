/// The consecutive failed orders of a certificate.
package struct OrderFailure: Hashable, Sendable {
  /// The cause of the last failure, such as `dns`. A string, so that an older version can store newer causes.
  package var cause = ""
  /// lego's error output, with credentials removed.
  package var detail = ""
  package var count = 0
  package var since: Timestamp
  package var lastAt = Timestamp.epoch
  /// A hash of the settings and the DNS secret's version at the last order. If it changes, the retry backoff ends.
  package var inputs = ""
  /// The addresses that the certificate's names resolved to before the order. Empty if they resolved to nothing, and
  /// nil if the lookup failed.
  package var addresses: String?

  package init(since: Timestamp) { self.since = since }
}
