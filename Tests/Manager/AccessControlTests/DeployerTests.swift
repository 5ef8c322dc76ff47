import ClusterModel
import OCI
import Testing
import WarrenAPI
import WarrenProto

@testable import AccessControl
@testable import ClusterStore
@testable import ManagerTestKit
@testable import Stacks

/// Tests with a deployer of the stack `shop`, in a cluster that also has the stack `blog`.
@Suite struct DeployerTests {
  private var stack: StackFixture
  private let deployer: Deployer

  init() throws {
    stack = try StackFixture()
    for name in ["shop", "blog"] { try stack.deploy(Self.file(name)) }
    var context = IssuedContext(serial: "1", name: "ci", role: .deployer, expiresAt: .epoch)
    context.stacks = ["shop"]
    deployer = Deployer(context)
  }

  private static func file(_ name: String = "shop", _ change: (inout ServiceSpec) -> Void = { _ in })
    -> StackFixture.File
  {
    let app = StackFixture.service("\(name)_app", image: "localhost/\(name)-app:1") {
      StackFixture.uses(secret: "\(name)_key")(&$0)
      $0.task.networks = [NetworkAttachment(name: "\(name)_net")]
      $0.task.container.mounts = [Mount(kind: .volume, source: "\(name)_data", target: "/data")]
      change(&$0)
    }
    return .init(
      name: name, services: [app], networks: ["\(name)_net"], volumes: ["\(name)_data"], secrets: ["\(name)_key": "x"])
  }

  /// - Returns: empty if the deploy is allowed.
  private func refusal(of file: StackFixture.File, prunes: Bool = false) throws -> String {
    do {
      let sent = stack.request(file, prunes: prunes)
      let request = try deployer.admit(sent, entersContainers: false, in: stack.view)
      var transaction = StoreTransaction(base: stack.view)
      let deploy = try Deploy(request) { .random() }.decided(in: stack.view)
      _ = try deploy.apply(to: &transaction, Deploy.Context(sealer: stack.sealer, now: stack.cluster.now))
      try deployer.review(transaction)
      return ""
    } catch let error as WarrenError where error.code == .permissionDenied { return error.message }
  }

  @Test mutating func aDeployerMakesAServiceDisposableOnlyWhileItHasNoAnonymousData() throws {
    let disposable = Self.file { $0.isDisposable = true }
    #expect(try refusal(of: disposable) == "")
    var volume = try #require(try stack.runningTasks(of: "shop_app").first).newAnonymousVolume(at: "/rows")
    volume.hasData = true
    try stack.cluster.update { try $0.put(volume) }
    #expect(try refusal(of: disposable).contains("disposable"))
  }

  @Test mutating func aDeployerCannotChangeOrEvadeADefaultStandby() throws {
    #expect(try refusal(of: Self.file { $0.declinedStandbys = ["/data"] }) == "")
    #expect(try refusal(of: Self.file { $0.defaultStandby = StandbyPolicy() }).contains("x-warren.standby"))
    func file(_ change: (inout ServiceSpec) -> Void = { _ in }) -> StackFixture.File {
      Self.file {
        $0.defaultStandby = StandbyPolicy()
        change(&$0)
      }
    }
    try stack.addWorker("n2")
    try stack.deploy(file())
    var group = StandbyGroup(id: "g", primary: "n1")
    let volume = try stack.view.findVolume("shop_data")
    group.members = [volume.id: volume.dataID]
    try stack.cluster.update { [group] in try $0.put(group) }
    #expect(try refusal(of: file { $0.task.container.env = ["A=b"] }) == "")
    #expect(try refusal(of: file { $0.defaultStandby?.failover = .auto }).contains("x-warren.standby"))
    try stack.deploy(file { $0.defaultStandby?.failover = .manual })
    #expect(try refusal(of: file()) == "", "0.8.0 stored its default as manual")
    let changes: [(inout ServiceSpec) -> Void] = [
      { $0.defaultStandby = nil }, { $0.declinedStandbys = ["/data"] }, { $0.task.container.mounts[0].readOnly = true },
    ]
    for change in changes { #expect(try refusal(of: file(change)).contains("x-warren.standby")) }
  }

  @Test func aDeployerCanChangeOnlyItsOwnStack() throws {
    var file = Self.file {
      $0.task.container.image = "localhost/shop-app:2"
      $0.task.container.env = ["A=b"]
    }
    file.services.append(StackFixture.service("shop_cache", image: "redis:7") { $0.task.network = .none })
    file.secrets["shop_key"] = "y"
    file.volumes.append("shop_more")
    #expect(try refusal(of: file) == "")
    #expect(try refusal(of: Self.file("blog")).contains("stack blog is outside"))
  }

  @Test func aDeployerCannotUseAnotherStacksObjects() throws {
    let changes: [String: (inout ServiceSpec) -> Void] = [
      "image: localhost/blog-app:1": { $0.task.container.image = "localhost/blog-app:1" },
      "volumes: blog_data": {
        $0.task.container.mounts.append(Mount(kind: .volume, source: "blog_data", target: "/b"))
      },
      "networks: blog_net": { $0.task.networks.append(NetworkAttachment(name: "blog_net")) },
      "secrets: blog_key": StackFixture.uses(secret: "blog_key"),
      "labels: Traefik.enable": { $0.task.container.labels["Traefik.enable"] = "true" },
    ]
    for (key, change) in changes { #expect(try refusal(of: Self.file("shop", change)).contains("'\(key)'")) }
  }

  @Test(arguments: ["blog_uploads", "shop_eu_uploads"])
  mutating func aDeployerCannotCreateAVolumeWithAnotherStacksNamePrefix(_ name: String) throws {
    try stack.deploy(Self.file("shop_eu"))
    var file = Self.file()
    file.volumes.append(name)
    #expect(try refusal(of: file).contains("create volume \(name)"))
  }

  @Test mutating func aDeployerMayLoadAnImageItAlreadyUsesEvenIfTheNameHasAnotherStacksPrefix() throws {
    try stack.deploy(Self.file { $0.task.container.image = "localhost/shop-api-worker:1" })
    try stack.deploy(Self.file("shop-api"))
    let ownership = StackOwnership(stacks: ["shop"], view: stack.view)
    #expect(ownership.mayLoad(try ImageReference("localhost/shop-api-worker:2")))
    #expect(!ownership.mayLoad(try ImageReference("localhost/shop-api-other:2")))
  }

  @Test mutating func aDeployerCannotRemoveAPublishedPortOrItsService() throws {
    try stack.deploy(Self.file { $0.task.ports = [PublishedPort(hostPort: 81, containerPort: 80)] })
    #expect(try refusal(of: Self.file()).contains("'ports: 81/tcp'"))
    var file = Self.file()
    file.services = [StackFixture.service("shop_other") { $0.task.network = .none }]
    #expect(try refusal(of: file, prunes: true).contains("remove service shop_app, which has 'ports: 81/tcp'"))
  }

  @Test mutating func aDeployerCannotChangeOrExecIntoAServiceWithRootAccessToTheHost() throws {
    func file(_ word: String) -> StackFixture.File {
      Self.file {
        $0.task.container.capAdd = ["SYS_ADMIN"]
        $0.task.container.args = [word]
      }
    }
    try stack.deploy(file("one"))
    #expect(try refusal(of: file("one")) == "")
    #expect(try refusal(of: file("two")).contains("'cap_add: SYS_ADMIN' makes it root"))
    let exec = Warren_V1_ExecRequest.with { $0.start.service = "shop_app" }
    let view = stack.view
    let error = #expect(throws: WarrenError.self) { try deployer.admit(exec, entersContainers: true, in: view) }
    #expect(error?.message.contains("enter service shop_app") == true)
    let stop = Warren_V1_ControlServicesRequest.with { $0.services = ["shop_app"] }
    #expect(throws: WarrenError.self) { try deployer.admit(stop, entersContainers: false, in: view) }
    let image = ImageRecord(reference: "localhost/shop-app:1", digests: [], archiveBytes: 1)
    #expect(throws: WarrenError.self) { try deployer.requireLoadable([image], without: [], in: view) }
  }

  @Test mutating func aDeployersArchiveMayLeaveOutOnlyTheLayersOfItsOwnBuilds() throws {
    try stack.deploy(Self.file("bank"))
    var own = ImageRecord(reference: "localhost/shop-app:1", digests: [], archiveBytes: 1)
    own.layers = ["sha256:own"]
    var other = ImageRecord(reference: "localhost/bank-app:1", digests: [], archiveBytes: 1)
    other.layers = ["sha256:other"]
    try stack.cluster.update { [own, other] in for record in [own, other] { try $0.put(record) } }
    let view = stack.view
    try deployer.requireLoadable([own], without: own.layers, in: view)
    let refusal = #expect(throws: WarrenError.self) {
      try deployer.requireLoadable([own], without: other.layers, in: view)
    }
    // With this code, a client sends the archive again with all layers.
    #expect(refusal?.code == .invalidArgument)
  }
}
