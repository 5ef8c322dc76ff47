import ClusterModel
import Testing
import WarrenAPI
import WarrenProto

@testable import AccessControl
@testable import ClusterStore
@testable import DataRules
@testable import ManagerTestKit
@testable import Stacks

/// The stacks `shop` and `blog` beside the ingress, as an administrator has deployed them, and the deployer of `shop`.
///
/// Both stacks are in the network `edge`, and `blog_db` has joined `shop_link`. Each keeps data in `/srv/data`: `shop`
/// on n1, and `blog` on n2.
struct TwoTeams {
  var stack: StackFixture
  /// If false, every command is let through, which shows that a test can fail.
  var isGuarded = true
  let deployer: Deployer

  var view: StoreView { stack.view }

  init() throws {
    stack = try StackFixture()
    var context = IssuedContext(serial: "1", name: "ci", role: .deployer, expiresAt: .epoch)
    context.stacks = ["shop"]
    deployer = Deployer(context)
    try stack.deploy(.init(name: "front", services: [StackFixture.service("front_idle")], networks: ["edge"]))
    try deployAsAdministrator(Self.shop)
    for node: NodeID in ["n2", "n3"] { try stack.addWorker(node) }
    try stack.enableIngress()
    try deployAsAdministrator(Self.blog)
  }

  static func path(_ source: String, readOnly: Bool = false) -> Mount {
    var mount = Mount(kind: .bind, source: source, target: "/mnt\(source)", readOnly: readOnly)
    mount.createsSource = true
    return mount
  }

  /// A service as a Compose file declares it.
  static func service(_ name: String, in networks: [String], _ change: (inout ServiceSpec) -> Void = { _ in })
    -> ServiceSpec
  {
    StackFixture.service(name) {
      $0.task.networks = networks.map { NetworkAttachment(name: $0) }
      $0.task.networkAliases = [String(name.drop { $0 != "_" }.dropFirst())]
      change(&$0)
    }
  }

  static var shop: StackFixture.File {
    let app = service("shop_app", in: ["shop_default", "shop_link", "edge"]) {
      $0.task.container.mounts = [path("/srv/data"), path("/srv/extra")]
      $0.task.container.capAdd = ["NET_ADMIN"]
      $0.task.container.ulimits = [Ulimit(name: "nofile", soft: 9, hard: 9)]
      $0.task.ports = [PublishedPort(hostPort: 81, containerPort: 80)]
      $0.task.ports[0].isMesh = true
      $0.https = [HTTPSName(host: "shop.example.com", port: 80)]
      StackFixture.uses(secret: "shop_key")(&$0)
    }
    let agent = service("shop_agent", in: ["shop_default"]) {
      $0.task.container.options.isPrivileged = true
      $0.task.container.mounts = [path("/srv/agent")]
      StackFixture.uses(secret: "shop_script")(&$0)
    }
    return .init(
      name: "shop", services: [app, agent], networks: ["shop_default", "shop_link"],
      secrets: ["shop_key": "k", "shop_script": "s"])
  }

  static var blog: StackFixture.File {
    let db = service("blog_db", in: ["blog_default", "shop_link"]) {
      $0.task.container.mounts = [path("/srv/data"), Mount(kind: .volume, source: "blog_data", target: "/data")]
      $0.task.placement.constraints = ["node.id==n2"]
      StackFixture.uses(secret: "blog_key")(&$0)
    }
    let web = service("blog_web", in: ["blog_default", "edge"]) {
      $0.labels = ["traefik.enable": "true", "traefik.http.routers.blog.rule": "Host(`blog.example.com`)"]
      $0.task.container.options.exposedPorts = ["80/tcp"]
    }
    return .init(
      name: "blog", services: [db, web], networks: ["blog_default"], volumes: ["blog_data"], secrets: ["blog_key": "b"])
  }

  func request(_ file: StackFixture.File) -> Warren_V1_ApplyServicesRequest {
    var request = stack.request(file, prunes: true)
    for (index, spec) in file.services.enumerated() {
      request.changes[index].spec.labels.merge(spec.labels) { $1 }
      request.changes[index].spec.task.container.labels.merge([ServiceSpec.stackLabel: file.name]) { own, _ in own }
    }
    return request
  }

  mutating func deployAsAdministrator(_ file: StackFixture.File, settles: Bool = true) throws {
    try stack.commit(request(file))
    if settles { try stack.settle() }
  }

  // MARK: The deployer's commands, as the handlers perform them

  mutating func deploy(_ file: StackFixture.File) throws {
    let deploy = try Deploy(try admit(request(file))) { .random() }
    try commit { _ = try deploy.apply(to: &$0, $1) }
  }

  mutating func update(_ name: String, _ change: (inout ServiceSpec) -> Void) throws {
    let old = try view.findService(name)
    var spec = old.spec
    change(&spec)
    let request = Warren_V1_UpdateServiceRequest.with {
      $0.id = name
      $0.spec = spec.wire
    }
    let update = try ServiceUpdate(try admit(request))
    try commit { transaction, context in
      try transaction.put(try update.apply(to: old, in: &transaction, now: context.now))
      _ = try DataPlan(survey: DataSurvey(), now: context.now).apply(to: old.id, releasingPins: false, in: &transaction)
    }
  }

  /// - Parameter file: the Compose file, for `compose run`.
  mutating func run(_ name: String, file: StackFixture.File? = nil, _ change: (inout ServiceSpec) -> Void) throws {
    var overrides = StackFixture.service(name)
    change(&overrides)
    let request = Warren_V1_StartRunRequest.with {
      $0.service = name
      $0.overrides = overrides.task.container.wire
      $0.ports = overrides.task.ports.map(\.wire)
      if let file { $0.declared = self.request(file) }
    }
    let start = try RunStart(try admit(request)) { .random() }
    let id = TaskID("r\(view.index)")
    try commit { [view] in _ = try start.apply(as: id, to: &$0, $1) { try view.findService($0) } }
  }

  mutating func rollBack(service name: String, to revision: UInt64?) throws {
    var service = try view.findService(name)
    try commit { transaction, context in
      try service.rollBack(to: revision, at: context.now)
      try transaction.put(service)
      _ = try DataPlan(survey: DataSurvey(), now: context.now).apply(toRollbackOf: service, in: &transaction)
    }
  }

  mutating func rollBackStack() throws {
    let deploy = try Deploy(rollingBack: "shop", to: nil, in: view, sealer: stack.sealer) { .random() }
    try commit { _ = try deploy.apply(to: &$0, $1) }
  }

  mutating func commit(_ body: (inout StoreTransaction, Deploy.Context) throws -> Void) throws {
    let context = Deploy.Context(sealer: stack.sealer, now: stack.cluster.now)
    try stack.cluster.update { [deployer, isGuarded] transaction in
      try body(&transaction, context)
      if isGuarded { try deployer.review(transaction) }
    }
  }

  private func admit<Request: Sendable>(_ request: Request) throws -> Request {
    isGuarded ? try deployer.admit(request, entersContainers: false, in: view) : request
  }
}
