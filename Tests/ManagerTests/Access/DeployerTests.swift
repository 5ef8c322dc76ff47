import ClusterModel
import Testing
import WarrenAPI
import WarrenProto

@testable import AccessControl
@testable import ClusterStore
@testable import Stacks

/// The deployer of `shop`, beside the stack `blog`.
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
  private func refusal(of file: StackFixture.File) throws -> String {
    do {
      let request = try deployer.admit(stack.request(file), entersContainers: false, in: stack.view)
      var transaction = StoreTransaction(base: stack.view)
      let deploy = try Deploy(request) { .random() }.decided(in: stack.view)
      _ = try deploy.apply(to: &transaction, Deploy.Context(sealer: stack.sealer, now: stack.cluster.now))
      try deployer.review(transaction)
      return ""
    } catch let error as WarrenError where error.code == .permissionDenied { return error.message }
  }

  @Test func itChangesWhatRunsInItsStack() throws {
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

  @Test func itUsesNothingOfAnotherStack() throws {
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

  @Test func itTakesNoNameThatAnotherStackMayNeed() throws {
    var file = Self.file()
    file.volumes.append("blog_uploads")
    #expect(try refusal(of: file).contains("create volume blog_uploads"))
  }

  @Test mutating func itNeitherChangesNorEntersAServiceThatIsRoot() throws {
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
    let image = ImageRecord(reference: "localhost/shop-app:1", digests: [], archiveBytes: 1)
    #expect(throws: WarrenError.self) { try deployer.requireLoadable([image], in: view) }
  }
}
