import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Deploying
import WarrenAPI
import WarrenProto

struct DfCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "df", abstract: "Show what takes the disk space of each node.",
    discussion: example(
      "warren df", "warren df edge-1 --all", "warren df --time-limit 2m -o json",
      note: "It measures now, and works on a full disk. A size with '>' was not measured to its end."))

  private static let shownPerKind = 3

  @Argument(help: "Only this node.", completion: .nodeNames) var node: String?
  @Flag(name: .shortAndLong, help: "List every item, and not only the largest of each kind.") var all = false
  @Option(durationHelp: "How long each node may measure (default: 10s).") var timeLimit: Duration?
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  private struct Row: ListDisplayable {
    static let header = ["NODE"]
    static let emptyText = "No nodes found"
    let identifier: String

    var cells: [String] { [identifier] }
  }

  func run() async throws {
    let query = DiskQuery(timeLimit: timeLimit ?? DiskQuery.defaultTimeLimit)
    let reports = try await options.withClient { try await $0.measureDisks(query, on: node) }
    if format.isText, !reports.isEmpty {
      Terminal.write(reports.map(text).joined(separator: "\n"))
      Terminal.write(await buildsText())
    } else {
      try format.print(reports, rows: reports.map { Row(identifier: $0.nodeID) })
    }
    try MeasurementGaps.report(in: reports)
  }

  /// What Warren's builds hold on this machine. Podman and Buildah share one store.
  private func buildsText() async -> String {
    guard let store = BuildahStore.existing.first, let usage = try? await store.usage(), !usage.isEmpty else {
      return ""
    }
    let bytes = try? await store.bytesOnDisk(within: timeLimit ?? DiskQuery.defaultTimeLimit)
    let total = bytes.map { "uses \(ByteCount.text($0))" } ?? "was not measured"
    let rows = usage.prefix(all ? .max : Self.shownPerKind).map { [$0.repository, ByteCount.text($0.bytes)] }
    return "\nthis machine: \(store.program)'s store \(total); 'warren image prune' removes these builds from it\n"
      + TextTable.render(header: ["BUILD", "SIZE"], rows: rows, bold: Terminal.Stream.output.takesStyles)
  }

  private func text(of wire: Warren_V1_DiskReport) -> String {
    let report = DiskReport(wire: wire)
    if report.disks.isEmpty { return "" }
    // The disks that only services write to get a table each, after the table of Warren's own disks.
    let others = report.disks.filter { !$0.services.isEmpty }
    let own = report.items.filter { item in !others.contains { $0.directory == item.disk } }
    let tables = others.map { disk in
      let items = report.items.filter { $0.disk == disk.directory }
      let kinds = DiskItem.Kind.allCases.filter(items.map(\.kind).contains)
      return "\n" + line(of: disk, on: wire.nodeID) + (items.isEmpty ? "" : table(of: kinds, items))
    }
    return report.disks.filter(\.services.isEmpty).map { line(of: $0, on: wire.nodeID) }.joined()
      + table(of: DiskItem.Kind.allCases, own) + tables.joined()
  }

  private func line(of disk: NodeDisk, on node: String) -> String {
    var line = "\(node): \(ByteCount.text(disk.freeBytes)) of \(ByteCount.text(disk.totalBytes)) free"
    if disk.freeInodes < disk.totalInodes / 10 { line += ", \(disk.freeInodes) of \(disk.totalInodes) inodes free" }
    line += " on the disk of \(disk.directory)"
    if !disk.services.isEmpty { line += ", written by \(disk.services.joined(separator: ", "))" }
    return TextTable.singleLine(line) + "\n"
  }

  private func table(of kinds: [DiskItem.Kind], _ items: [DiskItem]) -> String {
    let rows = kinds.flatMap { kind in self.rows(of: kind, items.filter { $0.kind == kind }) }
    let header = ["WHAT", "SIZE", "FILES"]
    return TextTable.render(header: header, rows: rows, bold: Terminal.Stream.output.takesStyles)
  }

  /// Returns a row with the total of this kind, followed by rows for its largest items.
  private func rows(of kind: DiskItem.Kind, _ items: [DiskItem]) -> [[String]] {
    func row(_ title: String, _ items: [DiskItem]) -> [String] {
      [title, items.sizeText, "\(items.map(\.files).reduce(0, +))"]
    }
    if kind == .other { return items.isEmpty ? [] : [row(kind.heading, items)] }
    let shown = items.prefix(all ? .max : Self.shownPerKind)
    return [row("\(kind.heading) (\(items.count))", items)]
      + shown.map { row("  \($0.name)\($0.isUnused ? " (unused)" : "")", [$0]) }
  }
}

extension DiskItem.Kind {
  fileprivate var heading: String {
    switch self {
    case .image: "images"
    case .container: "containers' own files"
    case .log: "logs"
    case .volume: "volumes"
    case .path: "paths"
    case .copy: "copies"
    case .trash: "trash"
    case .other: "other files"
    }
  }
}
