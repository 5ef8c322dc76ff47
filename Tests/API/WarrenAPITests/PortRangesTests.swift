import ClusterModel
import Testing
import WarrenAPI

@Suite struct PortRangesTests {
  @Test func aPlanShowsAPortRangeOnOneLine() throws {
    var spec = ServiceSpec(name: "media", task: TaskSpec(container: ContainerSpec(image: "")))
    spec.task.ports = (1...1000).map { PublishedPort(hostPort: 2000 + $0, containerPort: $0, transport: .udp) }
    spec.task.ports.append(PublishedPort(hostIP: "127.0.0.1", hostPort: 3001, containerPort: 1001))
    #expect(try SpecFields.declared(spec) == ["ports: 2001-3000->1-1000/udp, 127.0.0.1:3001->1001/tcp"])
    #expect(PortRanges.summary(of: Array(spec.task.ports.prefix(3))) == nil)
  }
}
