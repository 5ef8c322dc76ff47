package import ClusterModel
import Foundation

/// The retention policy of `--keep`. For each unit (hours, days, weeks, months and years in UTC) it keeps the newest
/// snapshot of each of the last N periods.
///
/// Only periods that have a snapshot count, so neither a pause in backups nor a clock jump makes old snapshots expire.
package struct BackupRetention {
  private enum Unit: String {
    case last = ""
    case hour = "h"
    case day = "d"
    case week = "w"
    case month = "m"
    case year = "y"
  }

  private struct Series: Hashable {
    var isEmpty: Bool
    var isIncomplete: Bool
    var isRewritten: Bool
    var isSuperseded: Bool
  }

  private var counts: [Unit: Int] = [:]

  /// - Throws: `invalidArgument`.
  package init(_ text: String) throws(WarrenError) {
    for part in text.fields(separator: ",") {
      guard let match = part.wholeMatch(of: #/ ?([1-9][0-9]{0,3})([a-z]?)/#), let count = Int(match.1),
        let unit = Unit(rawValue: String(match.2)), counts.updateValue(count, forKey: unit) == nil
      else {
        throw .invalid(
          "--keep \(text.quoted) is not valid", "it takes counts from 1 to 9999, at most one of each unit",
          "use for example 7d,4w,6m; the units are h, d, w, m and y, and a plain number keeps the newest")
      }
    }
  }

  /// The snapshots that the policy no longer keeps. Nothing expires unless `snapshots` contains `lastGood`.
  /// - Parameters:
  ///   - snapshots: the snapshots of one volume, or of one cluster's state.
  ///   - lastGood: the id of the last successful snapshot, which is kept even if a wrong clock made it look old.
  package func expired(of snapshots: [BackupSnapshot], lastGood: String, now: Timestamp) -> [BackupSnapshot] {
    guard snapshots.contains(where: { $0.id == lastGood }) else { return [] }
    // Apply the policy separately to empty or flawed snapshots, and ignore snapshots dated in the future. Otherwise
    // such snapshots could push a good one out of the retained set.
    let past = snapshots.filter { $0.time <= now }.sorted { ($0.time, $0.id) > ($1.time, $1.id) }
    let series = Dictionary(grouping: past) {
      Series(
        isEmpty: $0.isEmpty, isIncomplete: $0.isIncomplete, isRewritten: $0.isRewritten, isSuperseded: $0.isSuperseded)
    }
    let kept = Set(series.values.flatMap(kept).map(\.id) + [lastGood])
    return past.filter { !kept.contains($0.id) }
  }

  private func kept(of newestFirst: [BackupSnapshot]) -> [BackupSnapshot] {
    var kept: [BackupSnapshot] = []
    // If the policy has no hourly or keep-last rule, keep all snapshots within 23 hours of the newest. A backup made
    // just after a mistake must not displace the backup of the night before.
    if counts[.last] == nil, counts[.hour] == nil, let newest = newestFirst.first {
      kept = newestFirst.filter { newest.time - $0.time < .seconds(23 * 3600) }
    }
    for (unit, count) in counts {
      var seen: Set<Int> = []
      kept += newestFirst.filter { seen.insert(Self.period(of: $0.time, in: unit)).inserted }.prefix(count)
    }
    return kept
  }

  private static func period(of time: Timestamp, in unit: Unit) -> Int {
    let seconds = Int(time.seconds)
    switch unit {
    case .last: return Int(time.nanosecondsSinceEpoch)
    case .hour: return seconds / 3600
    case .day: return seconds / 86400
    // Weeks begin on Monday, and 1970 began on a Thursday.
    case .week: return (seconds / 86400 + 3) / 7
    case .month, .year:
      var calendar = Calendar(identifier: .gregorian)
      calendar.timeZone = .gmt
      let date = Date(timeIntervalSince1970: Double(seconds))
      return calendar.component(.year, from: date) * 12 + (unit == .month ? calendar.component(.month, from: date) : 0)
    }
  }
}
