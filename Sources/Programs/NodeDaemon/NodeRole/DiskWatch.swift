import ClusterModel
import Worker

/// Detects whether the disks of a node and of its services are low on space, and measures what uses the node's own.
///
/// A measurement visits every file, and each new result causes a write to the Raft log. So the measurement is repeated
/// only when the result may have changed.
struct DiskWatch {
  /// The state at the last measurement. The disks are measured again when this state changes.
  private struct Basis: Equatable {
    let isFull: Bool
    /// The free space of each disk that is low on space, in percent.
    let freeShares: [UInt64]
    let services: Set<String>
  }

  private static let query = DiskQuery(timeLimit: .seconds(6))
  /// A full disk is remeasured at least this often, since one item can shrink and another grow without changing the
  /// free space.
  private static let longestPauseWhileFull = Duration.seconds(60)

  private let dataDirectory: String
  private let worker: WorkerOperations?
  private let probe: DiskProbe
  private var basis: Basis?
  private var measuredAt = ContinuousClock.now
  private var largest: [DiskItem] = []
  private var reported: [DiskFault] = []

  init(dataDirectory: String, worker: WorkerOperations?, probe: DiskProbe) {
    self.probe = probe
    self.dataDirectory = dataDirectory
    self.worker = worker
  }

  /// Fills in the disk fields of `faults`.
  /// - Parameter services: the services that have tasks on this node.
  mutating func check(_ faults: inout NodeFaults, services: Set<String>) async {
    let (disks, silent) = if let worker { await worker.disks() } else { await WatchedDisk.find(own: [dataDirectory]) }
    probe.watch(disks)
    reported = disks.compactMap {
      $0.fault(daysUntilFull: worker?.recorder?.daysUntilFull(of: $0) ?? 0, now: .now)?.continuing(reported)
    }
    faults.disks = reported
    if let path = silent.keys.min() {
      var fault = DiskFault(.silent, directory: path)
      fault.paths = silent.keys.sorted()
      fault.services = Set(silent.values.joined()).sorted()
      faults.disks.append(fault)
    }
    // The other fields make the managers refuse changes, so they must not cover the disks of services.
    let lowDisks = disks.filter { $0.isOwn && $0.space.isLow }
    let low = lowDisks.map(\.space)
    faults.isDiskLow = !low.isEmpty
    faults.isDiskFull = low.contains(where: \.isFull)
    faults.lacksInodes = low.contains(where: \.lacksInodes)
    guard let worker, faults.isDiskLow else { return basis = nil }
    let shares = low.map { $0.freeBytes / max($0.totalBytes / 100, 1) }
    let now = Basis(isFull: faults.isDiskFull, freeShares: shares, services: services)
    if now != basis || (now.isFull && .now - measuredAt > Self.longestPauseWhileFull) {
      let report = await worker.measureDisks(Self.query, ownDisksOnly: true)
      largest = Self.largest(in: report, on: lowDisks.map(\.directory), byFiles: faults.lacksInodes)
      measuredAt = .now
      // If the report is incomplete, measure again next time. Just after a boot, containerd may not have answered.
      basis = report.notes.isEmpty ? now : nil
    }
    faults.largestItems = largest
  }

  private static func largest(in report: DiskReport, on low: [String], byFiles: Bool) -> [DiskItem] {
    let items = report.items.filter { low.contains($0.disk) }
    let sorted = byFiles ? items.sorted { $0.files > $1.files } : items
    return Array(sorted.prefix(NodeFaults.mostLargestItems))
  }
}
