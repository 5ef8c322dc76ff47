import ClusterModel
import Testing
import WarrenProto

@testable import DockerCommands

struct DockerNetworkTests {
  private let binding = "com.docker.network.bridge.host_binding_ipv4"

  @Test func networkCreateWarnsOfOptionsThatHaveNoEffect() throws {
    let words = ["--subnet=172.30.0.0/24", "--ipv6", "--opt=com.docker.network.bridge.name=br0", "proxy"]
    #expect(try DockerNetworkCreate.parse(words).request().warnings.count == 3)
    #expect(throws: (any Error).self) {
      try DockerNetworkCreate.parse(["--opt=com.docker.network.bridge.enable_icc=false", "proxy"]).request()
    }
    #expect(try DockerNetworkCreate.parse(["--attachable", "--opt=encrypted", "proxy"]).request().warnings.isEmpty)
  }

  @Test(arguments: ["--driver=macvlan", "--opt=com.docker.network.bridge.host_binding_ipv4=home"])
  func networkCreateRefusesAnUnsupportedDriverOrAnInvalidAddress(option: String) {
    #expect(throws: WarrenError.self) { try DockerNetworkCreate.parse([option, "lan"]).request() }
  }

  @Test func dockerRunFindsANetworkByIDAndUsesItsDefaultHostIPForPorts() throws {
    var network = Warren_V1_Network()
    network.id = "k3x9abcdef"
    network.name = "private"
    network.labels = try DockerNetworkCreate.parse(["--opt=\(binding)=127.0.0.1", "private"]).request().request.labels
    var task = try DockerRun.parse(["--network=k3x9", "--publish=8080:80", "box"]).flags.spec().task
    ContainerCreation.resolveNetworks(of: &task, among: [network])
    #expect(task.networks.map(\.name) == ["private"])
    #expect(task.ports.map(\.hostIP) == ["127.0.0.1"])
  }

  @Test func networkConnectUsesOnlyTheContainerNameAndTheGivenAliasAsAliases() throws {
    var spec = ServiceSpec(name: "shop_db", task: TaskSpec(container: ContainerSpec(image: "box")))
    spec.labels[ServiceSpec.containerNameLabel] = "shop-data"
    spec.task.networkAliases = ["db", "shop-data"]
    let connect = try DockerNetworkConnect.parse(["--alias=sql", "proxy", "shop-data"])
    try connect.connect(&spec, to: "proxy")
    #expect(spec.task.memberships.map(\.name) == ["default", "proxy"])
    #expect(spec.task.memberships.map(\.aliases) == [["db", "shop-data"], ["shop-data", "sql"]])
    #expect(throws: WarrenError.self) { try connect.connect(&spec, to: "Proxy") }

    let disconnect = try DockerNetworkDisconnect.parse(["default", "shop-data"])
    try disconnect.disconnect(&spec, from: "default")
    #expect(spec.task.memberships.map(\.name) == ["proxy"])
    #expect(throws: WarrenError.self) { try disconnect.disconnect(&spec, from: "default") }
    #expect(throws: WarrenError.self) { try disconnect.disconnect(&spec, from: "proxy") }
  }

  @Test func dockerPortListsAllPortsOrOnlyTheRequestedPort() throws {
    let ports = try DockerRun.parse(["--publish=127.0.0.1:8080:80", "--publish=53:53/udp", "box"]).flags.spec().task
      .ports
    let all = try DockerPort.parse(["web"]).lines(for: ports)
    #expect(all == ["53/udp -> 0.0.0.0:53", "80/tcp -> 127.0.0.1:8080"])
    #expect(try DockerPort.parse(["web", "80"]).lines(for: ports) == ["127.0.0.1:8080"])
    #expect(throws: WarrenError.self) { try DockerPort.parse(["web", "53"]).lines(for: ports) }
  }
}
