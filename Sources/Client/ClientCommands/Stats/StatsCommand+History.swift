import ClientKit
import ClusterModel
import CommandKit
import Foundation
import WarrenAPI
import WarrenProto

extension StatsCommand {
  func printHistory(since: Timestamp, _ client: WarrenClient) async throws {
    let services = try await selection(client).0 ?? []
    let points = format.output == .table ? Sparkline.width * 3 : UsageQuery.mostPoints
    let answer = try await client.usageHistory(
      since: since, points: points, of: services.sorted(), options.streamOptions)
    let series = answer.history.filter { $0.isNode == (by == .node) }
    if series.isEmpty, let note = answer.notes.first(where: { $0.hasSuffix("in time") }) {
      throw WarrenError(.deadlineExceeded, "the usage could not be read; \(note); ask for a shorter time")
    }
    for note in answer.notes { Terminal.safeNote("warning: \(note)") }
    guard format.output == .table, !format.quiet, !series.isEmpty else {
      return try format.print(series, rows: series.map(HistoryRow.init))
    }
    var header = HistoryRow.header
    var rows = series.map { HistoryRow(series: $0).cells }
    func addColumn(_ title: String, _ cell: (Warren_V1_UsageSeries) -> String) {
      header.append(title)
      rows = zip(rows, series).map { $0 + [cell($1)] }
    }
    if by == .node {
      addColumn("LEAST FREE DISK") { ByteCount.text($0.total.diskFreeBytes) }
    } else {
      addColumn("THROTTLED") { percent($0.total.throttledPercent) }
      addColumn("NET IN / OUT") { sizes($0.total.networkReceivedBytes, $0.total.networkSentBytes) }
      addColumn("DISK READ / WRITE") { sizes($0.total.diskReadBytes, $0.total.diskWrittenBytes) }
    }
    if Terminal.size(of: .output) != nil {
      let sparkline = Sparkline(from: since, to: .now)
      addColumn("CPU") { sparkline.text($0.periods, least: 10, \.cpuPeakPercent) }
      addColumn("MEMORY") { sparkline.text($0.periods, least: 1) { Double($0.memoryPeakBytes) } }
    }
    Terminal.write(TextTable.render(header: header, rows: rows, bold: Terminal.Stream.output.takesStyles))
  }
}

private struct HistoryRow: ListDisplayable {
  static let header = ["NAME", "CPU MEAN / PEAK", "CPU PEAK AT", "MEMORY MEAN / PEAK"]
  static let emptyText = "No usage was recorded in that time"

  let series: Warren_V1_UsageSeries

  var identifier: String { series.name }
  var cells: [String] {
    let total = series.total
    return [
      series.name, "\(percent(total.cpuPercent)) / \(percent(total.cpuPeakPercent))",
      TimeText.wholeSeconds(total.cpuPeakAt), sizes(total.memoryBytes, total.memoryPeakBytes),
    ]
  }
}

private func percent(_ value: Double) -> String { String(format: "%.1f%%", value) }
private func sizes(_ first: Int64, _ second: Int64) -> String { "\(ByteCount.text(first)) / \(ByteCount.text(second))" }

/// A small bar chart of peak usage over time, for a table cell. A dot marks an interval in which nothing ran.
struct Sparkline {
  static let width = 16
  private static let bars = Array("▁▂▃▄▅▆▇█")

  let from: Timestamp
  let to: Timestamp

  /// - Parameter least: the scale goes up to at least this value, so that an idle service does not get full bars.
  func text(_ periods: [Warren_V1_UsagePeriod], least: Double, _ value: (Warren_V1_UsagePeriod) -> Double) -> String {
    let top = max(periods.map(value).max() ?? 0, least)
    let cell = (to - from) / Self.width
    let marks = (0..<Self.width).map { index -> Character in
      let start = from + cell * index
      let within = periods.filter { Timestamp(wire: $0.from) < start + cell && Timestamp(wire: $0.to) > start }
      guard let peak = within.map(value).max() else { return "·" }
      return Self.bars[min(max(Int(exactly: (peak / top * 7).rounded()) ?? 0, 0), 7)]
    }
    return String(marks)
  }
}
