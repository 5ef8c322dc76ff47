import ClusterModel
import Worker

/// Detects whether a node's disks are low on space, and measures what uses the space.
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
  private var basis: Basis?
  private var measuredAt = ContinuousClock.now
  private var largest: [DiskItem] = []

  init(dataDirectory: String, worker: WorkerOperations?) {
    self.dataDirectory = dataDirectory
    self.worker = worker
  }

  /// Fills in the disk fields of `faults`.
  /// - Parameter services: the services that have tasks on this node.
  mutating func check(_ faults: inout NodeFaults, services: Set<String>) async {
    let directories = await worker?.directories() ?? [dataDirectory]
    let low = directories.compactMap(DiskSpace.init(of:)).filter(\.isLow)
    faults.isDiskLow = !low.isEmpty
    faults.isDiskFull = low.contains(where: \.isFull)
    faults.lacksInodes = low.contains(where: \.lacksInodes)
    guard let worker, faults.isDiskLow else { return basis = nil }
    let shares = low.map { $0.freeBytes / max($0.totalBytes / 100, 1) }
    let now = Basis(isFull: faults.isDiskFull, freeShares: shares, services: services)
    if now != basis || (now.isFull && .now - measuredAt > Self.longestPauseWhileFull) {
      let report = await worker.measureDisks(Self.query)
      largest = Self.largest(in: report, byFiles: faults.lacksInodes)
      measuredAt = .now
      // If the report is incomplete, measure again next time. Just after a boot, containerd may not have answered.
      basis = report.notes.isEmpty ? now : nil
    }
    faults.largestItems = largest
  }

  private static func largest(in report: DiskReport, byFiles: Bool) -> [DiskItem] {
    let low = Set(report.disks.map(\.directory).filter { DiskSpace(of: $0)?.isLow == true })
    let items = report.items.filter { low.contains($0.disk) }
    let sorted = byFiles ? items.sorted { $0.files > $1.files } : items
    return Array(sorted.prefix(NodeFaults.mostLargestItems))
  }
}
