import ClusterModel
import Containerd
import Foundation
import Testing
import VolumeStorage

struct KillTimerClockTests {
  @Test func theDeadlineIsByTheClockThatTheHelperReads() async throws {
    let directory = "/tmp/warren-timers-\(UUID().uuidString)"
    try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(atPath: directory) }
    try "5.00 1.00\n".write(toFile: "\(directory)/uptime", atomically: true, encoding: .utf8)
    let timers = KillTimers(directory: directory, containerdNamespace: "none", uptimeFile: "\(directory)/uptime")
    let began = NodeTime.now.uptime
    // The container has no cgroup, so no helper starts.
    await #expect(throws: WarrenError.self) { try await timers.kill("c", at: began + .seconds(1000)) }
    let text = try String(contentsOfFile: "\(directory)/c", encoding: .utf8)
    let deadline = Duration.milliseconds(10 * (try #require(Int(text.prefix { $0 != " " }))))
    #expect(deadline <= .seconds(1005) && deadline >= .seconds(1004) - (NodeTime.now.uptime - began))
  }
}
