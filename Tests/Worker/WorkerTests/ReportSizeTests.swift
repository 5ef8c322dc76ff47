import ClusterModel
import Testing
import WarrenProto

@testable import Worker

struct ReportSizeTests {
  @Test func statusReportsAreSplitIntoBatchesBySize() throws {
    let status = TaskStatus(state: .running, message: String(repeating: "x", count: 10_000))
    let updates = (0..<20).map { TaskStatusUpdate(taskID: TaskID("t\($0)"), status: status) }
    #expect(try NetworkSession.reports(of: updates).map(\.count) == [7, 7, 6])
  }
}
