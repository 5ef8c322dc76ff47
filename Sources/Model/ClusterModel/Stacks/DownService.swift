/// What a stack remembers of a service that `compose down` has deleted, so that `up` brings the same service back.
package struct DownService: Hashable, Sendable {
  /// How long it is remembered: for as long as an update's copy of the data lasts.
  package static let period = VolumeCopy.trashPeriod

  package var name: String
  package var since: Timestamp
  package var virtualIP: IPv4Address?
  package var image: String
  /// The digest that the service runs if it returns with the same `image`. Nil if the tag has to be resolved again.
  package var digest: String?

  package init(name: String, since: Timestamp, virtualIP: IPv4Address?, image: String, digest: String?) {
    self.name = name
    self.since = since
    self.virtualIP = virtualIP
    self.image = image
    self.digest = digest
  }
}
