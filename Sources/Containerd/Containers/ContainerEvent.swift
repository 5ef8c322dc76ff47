/// What `Containers.events` reports.
package enum ContainerEvent: Hashable, Sendable {
  /// Every container there is, in this moment: first on the stream, and again after each reconnection, because events sent meanwhile
  /// are lost.
  case listed([ContainerInfo])
}
