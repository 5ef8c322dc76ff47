import ClusterModel
import Foundation
import Testing

@testable import VolumeStorage
@testable import Worker

@Suite struct WatchedDiskTests {
  private let table = MountTable(
    #"""
    1 0 8:1 / / rw,relatime shared:1 - ext4 /dev/sda1 rw
    2 1 8:17 / /mnt/my\040media rw - ext4 /dev/sdb1 rw
    3 1 8:17 /films /srv/films rw shared:2 master:1 - ext4 /dev/sdb1 rw
    4 1 0:44 /@a /pool/a rw - btrfs /dev/sdc rw,subvol=/@a
    5 1 0:44 /@b /pool/b rw - btrfs /dev/sdc rw,subvol=/@b
    6 1 0:50 / /tank rw - zfs tank rw
    7 6 0:51 / /tank/photos rw - zfs tank/photos rw
    8 1 0:60 / /nas rw - autofs systemd-1 rw
    9 8 0:61 / /nas rw - nfs4 nas:/export rw
    10 1 0:62 / /cloud rw - fuse.rclone drive: rw
    11 1 8:33 / /archive ro - ext4 /dev/sdd1 ro
    """#)

  /// A path at a mount point. The sizes are in GiB.
  private func place(_ point: String, _ service: String?, free: UInt64 = 0, of total: UInt64 = 100) throws
    -> WatchedDisk.Place
  {
    WatchedDisk.Place(
      path: point, mount: try #require(table.entries.last { $0.point == point }),
      space: DiskSpace(freeBytes: free << 30, totalBytes: total << 30, freeInodes: 0, totalInodes: 0),
      isOwn: service == nil, services: Set([service].compactMap(\.self)))
  }

  private func faults(_ places: WatchedDisk.Place...) -> [String] {
    WatchedDisk.group(places).compactMap { $0.fault(daysUntilFull: 0, now: .epoch) }.map {
      "\($0.directory) \($0.state) \($0.isOwn ? "own" : $0.services.joined(separator: "+"))"
    }
  }

  @Test func aDiskWithoutCountersIsProbedByAWriteIfItHasFencedData() throws {
    let disks = WatchedDisk.group([try place("/tank/photos", "db"), try place("/pool/a", "media")])
    let probed = disks.filter { $0.noting(fencedPaths: ["/tank/photos"]).takesProbeWrite(isBusy: false) }
    #expect(probed.map(\.services) == [["db"]])
  }

  @Test func bindMountsSubvolumesAndDatasetsOfOneDiskAreOneFault() throws {
    #expect(try faults(place("/srv/films", "b"), place("/mnt/my media", "a")) == ["/mnt/my media full a+b"])
    #expect(try faults(place("/pool/a", "a"), place("/pool/b", "b")) == ["/pool/a full a+b"])
    #expect(try faults(place("/tank", "a", free: 5, of: 6), place("/tank/photos", "b", free: 5)) == ["/tank low a+b"])
    #expect(try faults(place("/pool/a", "a"), place("/pool/b", nil)) == ["/pool/b full own"])
    #expect(try faults(place("/pool/a", "a"), place("/tank", "a")) == ["/pool/a full a", "/tank full a"])
  }

  @Test func aDatasetAtItsQuotaDoesNotMakeItsPoolFull() throws {
    #expect(try faults(place("/tank", nil, free: 50), place("/tank/photos", "b")) == ["/tank/photos full b"])
  }

  @Test func aLargeDiskWithATerabyteFreeHasNoFault() throws {
    #expect(try faults(place("/mnt/my media", "a", free: 1000, of: 20_000)).isEmpty)
  }

  @Test(arguments: ["/nas", "/cloud", "/archive"])
  func networkAndReadOnlyMountsAreNotWatched(point: String) throws {
    #expect(try faults(place(point, "a")).isEmpty)
  }

  @Test func theLocalDisksInsideAPathAreWatchedToo() {
    let table = MountTable(
      """
      1 0 8:1 / / rw - ext4 /dev/sda1 rw
      2 1 8:17 / /usr/disk rw - xfs /dev/sdb1 rw
      3 1 0:61 / /usr/lib rw - nfs4 nas:/export rw
      """)
    #expect(table.localPaths(at: "/usr") == ["/usr", "/usr/disk"])
    #expect(table.localPaths(at: "/usr/lib").isEmpty)
  }

  @Test func eachDiskHasItsOwnForecast() async throws {
    let directory = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString).path
    defer { try? FileManager.default.removeItem(atPath: directory) }
    let disks = WatchedDisk.group([try place("/mnt/my media", "a", free: 40), try place("/tank", "a", free: 40)])
    let now = Timestamp(seconds: 1_800_000_000)
    var sums = UsageSums()
    for hour in 0...12 {
      let time = now + .seconds(3600 * (hour - 12))
      let free = [disks[0].historyName: Int64(52 - hour) << 30, disks[1].historyName: 40 << 30]
      sums.add([], at: time, after: .seconds(30), freeBytes: [40 << 30], otherDisks: free)
      UsageLog(directory: directory).append(sums.take(), at: time)
    }
    let recorder = UsageRecorder(directory: directory, warnings: TaskWarnings()) { now }
    await recorder.updateForecast()
    #expect(disks.map(recorder.daysUntilFull(of:)) == [2, 0] && recorder.daysUntilFull == 0)
    #expect(disks[0].fault(daysUntilFull: 2, now: now)?.state == .filling)
    #expect(try await recorder.history(UsageQuery(since: .epoch, step: .seconds(3600))).isEmpty)
  }
}
