package import ClusterModel

extension ScheduleState {
  private static let mostSpans = 8

  /// Updates `nextRunAt` after a change of the service or the clock. A run that is already due is not skipped.
  package mutating func follow(_ service: ClusterService, now: Timestamp) {
    guard let schedule = service.spec.schedule else {
      self = ScheduleState()
      return
    }
    guard !service.control.isStopped, !service.deleting, service.spec.mode.replicas != 0,
      let timetable = try? Timetable(schedule)
    else {
      nextRunAt = nil
      return
    }
    let wanted = "\(schedule.expression) \(schedule.timeZone)"
    guard let planned = nextRunAt, basis == wanted else {
      basis = wanted
      since = now
      nextRunAt = firstUnused(of: timetable, after: now)
      return
    }
    // If the clock jumped ahead and was then corrected, `nextRunAt` is too late. Use the next time that has not run.
    if now >= since, let next = timetable.next(after: now), next < planned, span(of: next) == nil { nextRunAt = next }
  }

  /// Records that the due run has happened, and sets `nextRunAt` to the next future time. Missed runs are skipped.
  mutating func advance(by schedule: JobSchedule, now: Timestamp) {
    guard let due = nextRunAt else { return }
    used.insert(due...due, at: used.firstIndex { $0.lowerBound > due } ?? used.count)
    let gaps = zip(used, used.dropFirst()).map { $1.lowerBound - $0.upperBound }
    // Limit the size of `used` by merging its two closest time ranges. A merged gap counts as already run, so wide gaps
    // are preserved: the clock may have jumped over them, and their scheduled runs may still be to come.
    if used.count > Self.mostSpans, let index = gaps.min().flatMap(gaps.firstIndex) {
      let later = used.remove(at: index + 1)
      used[index] = used[index].lowerBound...max(used[index].upperBound, later.upperBound)
    }
    nextRunAt = (try? Timetable(schedule)).flatMap { firstUnused(of: $0, after: now) }
  }

  private func span(of time: Timestamp) -> ClosedRange<Timestamp>? { used.first { $0.contains(time) } }

  private func firstUnused(of timetable: Timetable, after time: Timestamp) -> Timestamp? {
    used.reduce(timetable.next(after: time)) { next, span in
      next.map(span.contains) == true ? timetable.next(after: span.upperBound) : next
    }
  }
}
