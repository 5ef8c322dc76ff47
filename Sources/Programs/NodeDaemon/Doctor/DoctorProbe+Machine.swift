import CLinux
import ClusterModel
import Containerd
import Foundation
import HostNetwork
import Worker

extension DoctorProbe {
  static func text(_ path: String) -> String { KernelFile.text(path) }

  static func cgroups() -> DoctorFacts.Cgroups {
    let missing = ResourceControl.missing()
    if access("/sys/fs/cgroup/cgroup.controllers", F_OK) == 0 { return .init(version: 2, missing: missing) }
    let mounted = ["cpu", "memory", "pids"].filter { access("/sys/fs/cgroup/\($0)/cgroup.procs", F_OK) == 0 }
    return .init(
      version: mounted.isEmpty ? 0 : 1, isHybrid: access("/sys/fs/cgroup/unified/cgroup.controllers", F_OK) == 0,
      missing: missing)
  }

  func disk() -> DoctorFacts.Disk? {
    var path = dataDirectory
    while access(path, F_OK) != 0, path != "/", !path.isEmpty { path = (path as NSString).deletingLastPathComponent }
    var status = statvfs()
    guard statvfs(path, &status) == 0 else { return nil }
    return .init(
      path: path, freeBytes: Int64(clamping: UInt64(status.f_bavail) * UInt64(status.f_frsize)),
      freeFiles: status.f_files == 0 ? nil : Int64(clamping: UInt64(status.f_favail)),
      isReadOnly: status.f_flag & UInt(ST_RDONLY) != 0,
      isStalled: AliveMark(in: dataDirectory).isOverdue(now: .now) && hasDaemon)
  }

  /// Whether a process holds a lock of the data directory. Taking that lock would hang on a stalled disk.
  private var hasDaemon: Bool {
    let locks = (try? String(contentsOfFile: "/proc/locks", encoding: .utf8)) ?? ""
    return ["raft.lock", "worker.lock"].contains { name in
      var file = stat()
      return stat("\(dataDirectory)/\(name)", &file) == 0 && locks.contains(":\(file.st_ino) ")
    }
  }

  static func clock() -> DoctorFacts.Clock {
    var state = timex()
    let answer = adjtimex(&state)
    // adjtimex(2) returns TIME_ERROR for an unsynchronised clock.
    var clock = DoctorFacts.Clock(now: Int64(time(nil)), isSynchronised: answer < 0 ? nil : answer != TIME_ERROR)
    let sources = ["/sys/class/rtc/rtc0", "/etc/fake-hwclock.data", "/var/lib/systemd/timesync/clock"]
    clock.survivesBoot = sources.contains { access($0, F_OK) == 0 } || text("/proc/cpuinfo").contains(" hypervisor")
    return clock
  }
}
