/// Measures the time elapsed since the stopwatch was created. It works with `any Clock`, whose instants cannot be
/// stored directly.
package struct Stopwatch: Sendable {
  private let read: @Sendable () -> Duration

  package init(_ clock: some Clock<Duration>) {
    let start = clock.now
    read = { start.duration(to: clock.now) }
  }

  package var elapsed: Duration { read() }
}
