import ClusterModel
import Testing
import WarrenProto

@testable import AccessControl
@testable import ClusterStore
@testable import DataRules
@testable import ManagerTestKit
@testable import Stacks

/// Commands with which a deployer could escape its stack, and harmless ones that must be allowed.
@Suite struct ReachTests {
  private var teams: TwoTeams

  init() throws { teams = try TwoTeams() }

  /// - Returns: empty if the command is allowed.
  private func refusal(_ command: (inout TwoTeams) throws -> Void) -> String {
    var teams = teams
    do { try command(&teams) } catch { return WarrenError.message(of: error) }
    return ""
  }

  private func refusal(ofUpdate change: (inout ServiceSpec) -> Void) -> String {
    refusal { try $0.update("shop_app", change) }
  }

  private func refusal(adding service: ServiceSpec) -> String {
    var file = TwoTeams.shop
    file.services.append(service)
    return refusal { try $0.deploy(file) }
  }

  @Test func aDeployerCannotPoseAsTheIngressProxyWithLabelsOrArguments() throws {
    func forge(_ spec: inout ServiceSpec) {
      spec.task.container.labels[ServiceSpec.stackLabel] = IngressProxy.stack
      spec.task.container.args = [IngressProxy.fileProviderArgument]
    }
    #expect(refusal { try $0.run("shop_app", forge) }.contains("cannot have the label"))
    #expect(refusal(ofUpdate: forge).contains("cannot have the label"))
    #expect(refusal { try $0.run("shop_app") { $0.task.container.labels[Drill.label] = "x" } }.contains("the label"))
    // Release 0.4.0 has stored such tasks.
    var spec = try teams.view.findService("shop_app").spec
    forge(&spec)
    let task = ClusterTask(id: "t", serviceID: "s", serviceName: spec.name, slot: 1, revision: 1, spec: spec.task)
    #expect(!spec.isIngressProxy && !task.isIngressProxy)
    #expect(teams.view.tasks.contains { $0.isIngressProxy })
  }

  @Test func aDeployerCannotRunATraefikInANetworkSharedWithAnotherStack() {
    let changes: [(inout ServiceSpec) -> Void] = [
      { $0.task.container.env = ["TRAEFIK_PROVIDERS_X=1"] }, { $0.task.container.image = "traefik:3" },
      { $0.task.container.mounts.append(Mount(kind: .tmpfs, target: "/etc/traefik")) },
    ]
    for change in changes { #expect(refusal(ofUpdate: change).contains("a Traefik in network edge")) }
    let inner = TwoTeams.service("shop_router", in: ["shop_default"]) { $0.task.container.image = "traefik:3" }
    #expect(refusal(adding: inner) == "")
  }

  @Test func aDeployerCannotTakeADNSNameThatOtherStacksUse() {
    let hostname = refusal { try $0.update("shop_app") { $0.task.container.hostname = "pay.example.test" } }
    #expect(hostname.contains("'hostname: pay.example.test in network edge'"))
    #expect(refusal(ofUpdate: { $0.task.networks[1].aliases = ["blog_db"] }).contains("blog_db in network shop_link"))
    // The proxy resolves the aliases of a published service, whichever network they are for.
    #expect(refusal(ofUpdate: { $0.task.networks[0].aliases = ["auth"] }).contains("auth in the ingress"))
    for key in ["db", "blog-db-1", "blog_cache", "pay.example.test"] {
      #expect(refusal(adding: TwoTeams.service("shop_\(key)", in: ["edge"])).contains("aliases: \(key)"))
      #expect(refusal(adding: TwoTeams.service("shop_\(key)", in: ["shop_default"])) == "")
    }
  }

  @Test func aDeployerMayMountAPathOnlyOnNodesWhereItsStackAlreadyDoes() {
    #expect(refusal(ofUpdate: { $0.mode = .replicated(replicas: 2) }) == "")
    let spread = refusal {
      try $0.update("shop_app") {
        $0.mode = .replicated(replicas: 2)
        $0.task.placement.maxPerNode = 1
      }
    }
    #expect(spread.contains("'volumes: /srv/data on node n2'"))
    #expect(refusal(ofUpdate: { $0.task.placement.constraints = ["node.id==n2"] }).contains("on node n2"))
  }

  @Test mutating func aDeployerCannotUseConstraintsToMountDataOfAnotherStack() throws {
    var file = TwoTeams.shop
    file.services.append(
      TwoTeams.service("shop_reader", in: ["shop_default"]) {
        $0.task.container.mounts = [Mount(kind: .bind, source: "/srv/data/conf", target: "/conf", readOnly: true)]
        $0.task.placement.constraints = ["node.id!=n3"]
      })
    try teams.deployAsAdministrator(file)
    #expect(teams.view.tasks.filter { $0.serviceName == "shop_reader" }.map(\.nodeID) == ["n1"])
    let moved = refusal { try $0.update("shop_reader") { $0.task.placement.constraints.append("node.id==n2") } }
    #expect(moved.contains("'volumes: /srv/data/conf on node n2'"))
    #expect(teams.deployer.obstacles(in: teams.view).contains { $0.contains("shop_reader, because it may run") })
  }

  @Test mutating func aDeployerCannotPublishAPortThatAnotherStackUsesOnTheSameNode() throws {
    func publisher(_ name: String, on node: String) -> ServiceSpec {
      TwoTeams.service(name, in: ["\(name.prefix(4))_default"]) {
        $0.task.ports = [PublishedPort(hostPort: 8090, containerPort: 80)]
        $0.task.placement.constraints = ["node.id==\(node)"]
      }
    }
    var blog = TwoTeams.blog
    blog.services.append(publisher("blog_port", on: "n2"))
    try teams.deployAsAdministrator(blog)
    var shop = TwoTeams.shop
    shop.services.append(publisher("shop_port", on: "n1"))
    try teams.deployAsAdministrator(shop)
    shop.services.append(publisher("shop_more", on: "n2"))
    #expect(refusal { try $0.deploy(shop) }.contains("'ports: 8090/tcp on node n2' of service shop_more"))
  }

  @Test mutating func aDeployerCannotRegainARemovedMountThroughAFailedUpdateOrARollback() throws {
    var file = TwoTeams.shop
    file.services[0].task.container.mounts.removeLast()
    file.services[0].update.failureAction = .rollback
    #expect(refusal { try $0.deploy(file) } == "")
    try teams.deployAsAdministrator(file, settles: false)
    #expect(refusal(ofUpdate: { $0.task.container.args = ["false"] }).contains("/srv/extra, to which its unfinished"))
    try teams.stack.settle()
    #expect(refusal(ofUpdate: { $0.task.container.args = ["false"] }) == "")
    #expect(refusal { try $0.rollBack(service: "shop_app", to: nil) }.contains("'volumes: /srv/extra'"))
  }

  @Test mutating func aNewStackCannotAdoptANetworkOrSecretThatADeployerCreatedInAnotherStack() throws {
    var file = TwoTeams.shop
    file.networks.append("shop_eu_default")
    #expect(refusal { try $0.deploy(file) }.contains("create network shop_eu_default"))
    file.networks[2] = "shop_eu_back"
    file.secrets["shop_eu_key"] = "guessed"
    try teams.deploy(file)
    var later = StackFixture.File(name: "shop_eu", services: [StackFixture.service("shop_eu_app")])
    later.networks = ["shop_eu_back"]
    #expect(refusal { try $0.deployAsAdministrator(later) }.contains("network shop_eu_back belongs to stack shop"))
    later.networks = []
    later.secrets = ["shop_eu_key": "guessed"]
    #expect(refusal { try $0.deployAsAdministrator(later) }.contains("secret shop_eu_key belongs to stack shop"))
  }

  @Test func aDeployerMayGiveANewServiceTheAccessThatItsStackAlreadyHas() {
    let worker = TwoTeams.service("shop_worker", in: ["shop_default", "shop_link", "edge"]) {
      $0.task.container.mounts = [TwoTeams.path("/srv/data"), TwoTeams.path("/etc/localtime", readOnly: true)]
      $0.task.container.capDrop = ["ALL"]
      $0.task.container.capAdd = ["CHOWN", "NET_ADMIN"]
      $0.task.container.ulimits = [Ulimit(name: "nofile", soft: 4, hard: 8)]
    }
    #expect(refusal(adding: worker) == "")
  }

  @Test func aStepOfPreStartHasTheLimitsOfAService() {
    var step = LifecycleHook(command: ["true"])
    let service = { (step: LifecycleHook) in
      TwoTeams.service("shop_new", in: ["shop_default"]) { $0.task.container.options.preStart = [step] }
    }
    #expect(refusal(adding: service(step)) == "")
    step.image = "localhost/blog-app:1"
    step.isPrivileged = true
    let text = refusal(adding: service(step))
    #expect(text.contains("'image: localhost/blog-app:1'") && text.contains("'pre_start.privileged'"))
  }

  @Test func aRefusedDeployerIsShownEveryForbiddenComposeKey() {
    let greedy = TwoTeams.service("shop_greedy", in: ["blog_default"]) {
      $0.task.container.mounts = [TwoTeams.path("/srv/agent")]
      $0.task.container.options.isPrivileged = true
      $0.task.ports = [PublishedPort(hostPort: 82, containerPort: 80)]
    }
    let keys = "'networks: blog_default', 'ports: 82/tcp', 'privileged', 'volumes: /srv/agent' of service shop_greedy"
    #expect(refusal(adding: greedy).contains(keys))
  }

  @Test(arguments: [
    ("/etc/app.conf", true), ("/usr/local/bin/tool", true), ("/etc", false), ("/etc/shadow", false),
    ("/etc/ssh/ssh_host_rsa_key", false), ("/run/containerd/containerd.sock", false), ("/root/.ssh", false),
  ])
  func aReadOnlyMountCountsAsRootAccessOnlyForSensitiveSystemPaths(path: String, isConfined: Bool) {
    var task = StackFixture.service("shop_app").task
    task.container.mounts = [TwoTeams.path(path, readOnly: true)]
    #expect((RootSetting.find(in: task, teams.view) == nil) == isConfined)
    task.container.mounts[0].readOnly = false
    #expect(RootSetting.find(in: task, teams.view) != nil)
  }

  @Test func aDeployersOneOffRunCannotChangeASecretThatAPrivilegedServiceUses() {
    var file = TwoTeams.shop
    StackFixture.uses(secret: "shop_script")(&file.services[0])
    file.secrets["shop_script"] = "mine"
    #expect(refusal { try $0.run("shop_app", file: file) { _ in } }.contains("which service shop_agent uses"))
  }

  @Test mutating func aDeployerCannotStopAOneOffContainerOfAPrivilegedService() throws {
    teams.isGuarded = false
    for name in ["shop_agent", "shop_app"] { try teams.run(name) { _ in } }
    teams.isGuarded = true
    for task in teams.view.tasks.filter({ $0.run != nil }) {
      let text = refusal { try $0.commit { try RunEnd.endRun(task, removing: false, now: $1.now, in: &$0) } }
      #expect(task.serviceName == "shop_app" ? text == "" : text.contains("stop a run of service shop_agent"))
    }
    #expect(teams.deployer.obstacles(in: teams.view).map { $0.contains("shop_agent, because 'privileged'") } == [true])
  }

  @Test mutating func aDeployerIsNotShownTheDirectoriesOfOtherStacks() throws {
    var file = TwoTeams.blog
    file.services[0].task.container.mounts.append(TwoTeams.path("/srv/blog"))
    try teams.deployAsAdministrator(file)
    let error = WarrenError(.failedPrecondition, "/srv/data/x is not in n2:/srv/blog/db; see /srv/other")
    let shown = WarrenError.message(of: teams.deployer.narrow(error: error, in: teams.view))
    #expect(shown == "/srv/data/x is not in n2:(a directory of another stack); see /srv/other")
    #expect(teams.deployer.ownPaths(among: ["/srv/data", "/srv/blog", "/root"], in: teams.view) == ["/srv/data"])
  }

  @Test func aDeployerCannotReadTheAuditedCommandsOfAnotherDeployerWithTheSameName() {
    let list = Warren_V1_ListAuditResponse.with { list in
      list.records = [("1", "shop"), ("2", "shop"), ("2", "blog")].map { serial, stack in
        .with {
          $0.caller = "ci"
          $0.serial = serial
          $0.stacks = [stack]
          $0.command = "env"
        }
      }
    }
    #expect(teams.deployer.narrow(list, in: teams.view)?.records.map(\.command) == ["env", ""])
  }
}
