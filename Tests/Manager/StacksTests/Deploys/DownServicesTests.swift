import ClusterModel
import ClusterStore
import Testing

@testable import ManagerCore
@testable import ManagerTestKit
@testable import Stacks

@Suite struct DownServicesTests {
  private var fixture: StackFixture

  init() throws {
    fixture = try StackFixture()
    try fixture.deploy(Self.file(image: "app:1", secret: "one"))
    try fixture.deploy(Self.file(image: "app:2", secret: "two"))
  }

  private static func file(image: String = "app:2", secret: String = "two") -> StackFixture.File {
    var file = StackFixture.database(secret: secret)
    file.services[0].task.container.image = image
    return file
  }

  private mutating func down() throws {
    try fixture.cluster.update { [now = fixture.cluster.now] in
      _ = try StackOperations.startDeletion(of: "shop", downAt: now, in: &$0)
    }
    try fixture.settle()
  }

  private mutating func pin(_ digest: String) throws {
    var service = try fixture.service("db")
    service.imageDigests[service.revision] = digest
    try fixture.cluster.update { try $0.put(service) }
  }

  @Test mutating func upAfterDownHasTheSameAddressAndDigestAndIsNoNewDeploy() throws {
    try pin("sha256:aa")
    let address = try #require(try fixture.service("db").virtualIP)
    try down()
    #expect(fixture.view.services.isEmpty && fixture.view.secretValues.isEmpty)
    try fixture.deploy(Self.file())
    #expect(try fixture.service("db").virtualIP == address)
    #expect(try fixture.service("db").imageDigest == "sha256:aa")
    #expect(try fixture.stack().deploys == [1, 2])
    #expect(try fixture.stack().downServices.isEmpty)
  }

  @Test(arguments: ["sha256:bb", nil])
  mutating func aPullOrRemovalOfTheImageWinsOverTheRememberedDigest(digest: String?) throws {
    try pin("sha256:aa")
    try down()
    try fixture.cluster.update {
      try DownServices.noteMove(of: "docker.io/library/app:2", to: digest, inStacks: nil, in: &$0)
    }
    try fixture.commit(fixture.request(Self.file()))
    #expect(try fixture.service("db").imageDigest == digest)
  }

  @Test mutating func aDeployersPullMovesNoImageOfAnotherStack() throws {
    try pin("sha256:aa")
    try down()
    try fixture.cluster.update { try DownServices.noteMove(of: "app:2", to: "sha256:bb", inStacks: ["blog"], in: &$0) }
    #expect(try fixture.stack().downServices.map(\.digest) == ["sha256:aa"])
  }

  @Test mutating func anAddressThatAnotherServiceHasTakenIsNotTakenAgain() throws {
    let address = try fixture.service("db").virtualIP
    try down()
    var other = ClusterService(id: "other", spec: StackFixture.service("other"))
    other.virtualIP = address
    try fixture.cluster.update { try $0.put(other) }
    try fixture.deploy(Self.file())
    #expect(try fixture.service("db").virtualIP.map { $0 != address } == true)
  }

  @Test mutating func aRollbackAfterDownReturnsToTheImageAndKeepsTodaysSecret() throws {
    try down()
    try fixture.deploy(Self.file(secret: "three"))
    try fixture.rollBack()
    #expect(try fixture.runningImages(of: "db") == ["app:1"])
    #expect(try fixture.secret(of: "db") == "three")
  }

  @Test mutating func deletingAStackThatIsDownForgetsIt() throws {
    try down()
    try fixture.delete()
    #expect(try fixture.stack().downServices.isEmpty && fixture.view.stackDeploys.isEmpty)
  }
}
