import SwiftProtobuf
import Testing
import WarrenAPI
import WarrenProto

@Suite struct UsageMeterTests {
  private func row(_ container: String, of service: String = "", at second: Int64, cpu: Double, limit: Int64 = 0)
    -> Warren_V1_Usage
  {
    .with {
      ($0.nodeID, $0.taskID, $0.containerID, $0.service) = ("n1", container, container, service)
      ($0.at.seconds, $0.cpuSeconds, $0.memoryBytes, $0.memoryLimitBytes) = (second, cpu, 10, limit)
    }
  }

  private var meter: UsageMeter {
    var meter = UsageMeter()
    meter.add([row("", at: 0, cpu: 50), row("a", of: "web", at: 0, cpu: 1), row("b", of: "web", at: 0, cpu: 1)])
    meter.add([
      row("", at: 2, cpu: 54, limit: 1000), row("a", of: "web", at: 2, cpu: 2, limit: 64),
      row("b", of: "web", at: 2, cpu: 1.5),
      row("c", of: "db", at: 2, cpu: 9, limit: 32),
    ])
    return meter
  }

  @Test func cpuUsageIsShownOnlyAfterTheSameContainerHasBeenSampledTwice() {
    #expect(meter.rows(by: .task).map { $0.hasCpuPercent ? $0.cpuPercent : nil } == [nil, 50, 25])
  }

  @Test func serviceUsageShowsAMemoryLimitOnlyIfEveryTaskHasALimit() {
    #expect(
      meter.rows(by: .service).map { "\($0.name) \($0.cpuPercent) \($0.memoryBytes)/\($0.memoryLimitBytes)" } == [
        "db 0.0 10/32", "web 75.0 20/0",
      ])
  }

  @Test func nodeUsageCoversTheWholeMachineUnlessFilteredByService() {
    #expect(meter.rows(by: .node).map { "\($0.tasks) \($0.cpuPercent) \($0.memoryLimitBytes)" } == ["3 200.0 1000"])
    #expect(meter.rows(by: .node, of: ["web"]).map { "\($0.tasks) \($0.cpuPercent)" } == ["2 75.0"])
    #expect(meter.rows(by: .node, of: ["other"]).isEmpty)
  }
}
