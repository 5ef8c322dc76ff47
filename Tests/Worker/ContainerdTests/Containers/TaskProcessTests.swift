import ClusterModel
import Testing

@testable import Containerd

struct TaskProcessTests {
  @Test func aProcessNameWithSpacesAndParenthesesIsParsed() throws {
    let stat = "42 (a) S 9 (b) Z 7 42 42 0 -1 4194304 90 0 0 0 150 50 0 0 20 0 1 0 1000 5566464 0 0"
    let process = try #require(TaskProcess(stat: stat, uptime: .seconds(25)))
    #expect(process.pid == 42 && process.parentPID == 7)
    #expect(process.cpuTime == .seconds(2) && process.age == .seconds(15))
    #expect(process.command == "[a) S 9 (b] <defunct>")
  }

  @Test func anEmptyProcStatFileIsParsedAsNoProcess() { #expect(TaskProcess(stat: "", uptime: .zero) == nil) }
}
