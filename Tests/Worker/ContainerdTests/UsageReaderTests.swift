import ClusterModel
import Testing

@testable import Containerd

@Suite struct UsageReaderTests {
  private func reader(_ files: [String: String]) -> UsageReader {
    let links = """
      Inter-|   Receive                                                |  Transmit
       face |bytes    packets errs drop fifo frame compressed multicast|bytes    packets errs drop fifo colls carrier compressed
          lo:     999       9    0    0    0     0          0         0      999       9    0    0    0     0       0          0
        eth0:123456789     7    0    0    0     0          0         0      500       5    0    0    0     0       0          0
      """
    return UsageReader(namespace: "w") {
      $0 == "/proc/7/net/dev" ? links : files[$0.replacing("/sys/fs/cgroup/", with: "")] ?? ""
    }
  }

  private let version2 = [
    "w/c/cpu.stat": "usage_usec 1500000\nuser_usec 1000000\n", "w/c/memory.current": "4096\n",
    "w/c/memory.max": "max\n",
    "w/c/io.stat": "8:0 rbytes=10 wbytes=20 rios=1 wios=1\n8:16 rbytes=1 wbytes=2 rios=1 wios=1\n",
    "w/c/pids.current": "3\n",
  ]
  private let version1 = [
    "cpuacct/w/c/cpuacct.usage": "1500000000\n", "memory/w/c/memory.usage_in_bytes": "4096\n",
    "memory/w/c/memory.limit_in_bytes": "9223372036854771712\n", "pids/w/c/pids.current": "3\n",
    "blkio/w/c/blkio.throttle.io_service_bytes_recursive":
      "8:0 Read 10\n8:0 Write 20\n8:0 Total 30\n8:16 Read 1\n8:16 Write 2\nTotal 33\n",
  ]

  @Test func cgroupV1AndV2ReportTheSameResourceUsage() {
    var expected = ResourceUsage()
    (expected.cpuSeconds, expected.memoryBytes, expected.processes) = (1.5, 4096, 3)
    (expected.diskReadBytes, expected.diskWrittenBytes) = (11, 22)
    (expected.networkReceivedBytes, expected.networkSentBytes) = (123_456_789, 500)
    for files in [version1, version2] { #expect(reader(files).container("c", networkOf: 7) == expected) }
  }

  @Test func aCgroupsMemoryLimitIsRead() {
    #expect(
      reader(version2.merging(["w/c/memory.max": "8192\n"]) { $1 }).container("c", networkOf: nil)?.memoryLimitBytes
        == 8192)
  }

  @Test func aContainerThatIsGoneHasNoUsage() { #expect(reader(version2).container("other", networkOf: 7) == nil) }

  @Test func machineUsageExcludesIdleCPUTimeAndCachedMemory() {
    let files = [
      "/proc/stat": "cpu  100 100 100 9000 900 50 50 70 0 0\ncpu0 1 1",
      "/proc/meminfo": "MemTotal:  10 kB\nMemAvailable:  6 kB\n",
    ]
    let usage = reader(files).machine()
    #expect((usage.cpuSeconds, usage.memoryBytes, usage.memoryLimitBytes) == (4, 4096, 10240))
  }
}
