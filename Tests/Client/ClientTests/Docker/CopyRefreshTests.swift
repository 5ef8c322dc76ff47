import ClusterModel
import Testing
import WarrenAPI
import WarrenProto

@testable import DockerCommands

@Suite struct CopyRefreshTests {
  @Test func aRestartSendsItsSpecsUnchangedAndNeverAsADeployOfAllServices() throws {
    let spec = ServiceSpec(name: "shop_web", task: TaskSpec(container: ContainerSpec(image: "nginx")))
    let intent = CopyRefresh.intent(for: [spec])
    #expect(intent.scope.names == ["shop_web"] && intent.services.count == 2)
    #expect(intent.services[0].spec == spec.wire && intent.services[0].statesPullPolicy)
    // A manager validates a deployer's services even outside the scope.
    try ServiceSpec(wire: intent.services[1].spec).validate()
  }
}
