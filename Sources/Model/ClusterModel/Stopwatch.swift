/// The time since it was made, by a given clock. `any Clock` has no instants that can be stored.
package struct Stopwatch: Sendable {
  private let read: @Sendable () -> Duration

  package init(_ clock: some Clock<Duration>) {
    let start = clock.now
    read = { start.duration(to: clock.now) }
  }

  package var elapsed: Duration { read() }
}
