import CLinux
import ClusterModel
import Foundation
import NIOConcurrencyHelpers
import VolumeStorage

/// Finds the disks that have stalled, by small synced writes. It keeps its state in memory and writes on threads of its
/// own, so that it still answers when every write of the daemon hangs. See docs/design/failover.md.
package final class DiskProbe: Sendable {
  private struct Disk {
    var watched: WatchedDisk
    var detector = StallDetector()
  }

  private let mark: AliveMark
  private let stopwatch = Stopwatch(ContinuousClock())
  /// The disks, keyed by `WatchedDisk.directory`.
  private let disks = NIOLockedValueBox<[String: Disk]>([:])

  package init(dataDirectory: String) { mark = AliveMark(in: dataDirectory) }

  /// Whether one of the node's own disks has stalled lately, or may be about to.
  var isOwnDiskSuspect: Bool {
    disks.withLockedValue { $0.values.contains { $0.watched.isOwn && $0.detector.isSuspect(now: stopwatch.elapsed) } }
  }

  package func watch(_ watched: [WatchedDisk]) {
    disks.withLockedValue { disks in
      let old = disks
      disks = [:]
      for disk in watched {
        disks[disk.directory] = Disk(watched: disk, detector: old[disk.directory]?.detector ?? .init())
      }
    }
  }

  /// Starts the probes that are due. Call it every few seconds.
  /// - Returns: the disks that have stalled.
  package func check() -> [WatchedDisk] {
    var stalled: [WatchedDisk] = []
    for disk in disks.withLockedValue({ $0.values.map(\.watched) }) {
      let counters = disk.counters
      let now = stopwatch.elapsed
      disks.withLockedValue { disks in
        if disks[disk.directory]?.detector.tick(counters, now: now) == true {
          probe(disk, isBusy: counters?.inFlight ?? 0 > 0)
        }
        if disks[disk.directory]?.detector.isStalled(now: now) == true { stalled.append(disk) }
      }
    }
    return stalled.sorted(on: \.directory)
  }

  private func probe(_ disk: WatchedDisk, isBusy: Bool) {
    Thread.detachNewThread { [self] in
      defer { disks.withLockedValue { $0[disk.directory]?.detector.answered() } }
      if disk.directory == mark.directory { return mark.renew() }
      guard let path = disk.places.first?.path else { return }
      let directory = access("\(path)/.", F_OK) == 0 ? path : URL(filePath: path).deletingLastPathComponent().path
      // This waits for a frozen file system, and writes nothing.
      rmdir("\(directory)/.warren-\(UUID().uuidString)")
      if disk.takesProbeWrite(isBusy: isBusy) { clinux_probe_write(directory) }
    }
  }
}

extension WatchedDisk {
  /// Nil for a file system that is not on a single block device, such as Btrfs or ZFS.
  fileprivate var counters: DiskCounters? {
    guard let device = places.first?.mount.disk else { return nil }
    return (try? String(contentsOfFile: "/sys/dev/block/\(device)/stat", encoding: .utf8)).flatMap(DiskCounters.init)
  }
}
