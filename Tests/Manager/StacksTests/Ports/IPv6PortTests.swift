import ClusterModel
import ManagerCore
import Testing

@testable import ManagerTestKit

@Suite struct IPv6PortTests {
  private func task(_ addresses: String...) -> TaskSpec {
    var task = TaskSpec(container: ContainerSpec(image: "app"))
    task.ports = addresses.enumerated().map { PublishedPort(hostIP: $1, hostPort: 81 + UInt16($0), containerPort: 80) }
    return task
  }

  private func servingIPv6(_ task: TaskSpec, after previous: TaskSpec? = nil) throws -> [Bool] {
    try PortAssignment.assigningPorts(of: task, previous: previous, in: StackFixture().view).ports.map(\.servesIPv6)
  }

  @Test func aNewlyPublishedPortAcceptsIPv6UnlessBoundToAnIPv4Address() throws {
    #expect(try servingIPv6(task("", "::", "::1", "0.0.0.0", "127.0.0.1")) == [true, true, true, false, false])
  }

  @Test func aPortPublishedByAnOlderReleaseAcceptsIPv6OnlyIfBoundToAnIPv6Address() throws {
    #expect(try servingIPv6(task("", ""), after: task("")) == [false, true])
    #expect(try servingIPv6(task("::"), after: task("")) == [true])
  }
}
