package import ClusterModel

extension ScheduleState {
  private static let mostSpans = 8

  /// Brings `nextRunAt` up to date with the service and the clock. A time that is due stays due.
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
    // The clock jumped ahead and has been corrected, so a time before the planned one may still be unused.
    if now >= since, let next = timetable.next(after: now), next < planned, span(of: next) == nil { nextRunAt = next }
  }

  /// Marks the due time as used, and skips any other times that were missed.
  mutating func advance(by schedule: JobSchedule, now: Timestamp) {
    guard let due = nextRunAt else { return }
    used.insert(due...due, at: used.firstIndex { $0.lowerBound > due } ?? used.count)
    let gaps = zip(used, used.dropFirst()).map { $1.lowerBound - $0.upperBound }
    // To bound the list, merge the two closest spans. Keep wide gaps: a clock may have jumped over them, so the
    // scheduled times in them may not have run yet.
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
