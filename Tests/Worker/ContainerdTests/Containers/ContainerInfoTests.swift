import Testing

@testable import Containerd

struct ContainerInfoTests {
  @Test func aContainersStateIsUnknownRatherThanLostWhenItsShimDoesNotRespond() {
    let containers = ["a", "b"].map { id in Containerd_Services_Containers_V1_Container.with { $0.id = id } }
    let silent = Containerd_V1_Types_Process.with { ($0.id, $0.status) = ("a", .unknown) }
    let found = ContainerInfo.merge(containers: containers, tasks: [silent], snapshots: [])
    #expect(found.map(\.state) == [.unknown, .lost])
  }
}
