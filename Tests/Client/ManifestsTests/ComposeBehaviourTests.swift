import ClusterModel
import Testing

@testable import ManifestTestKit
@testable import Manifests

/// Tests what the fixtures in test/compose cannot show: warnings, refusals, override files, and `apply`'s own rules.
struct ComposeBehaviourTests {
  private func file(_ service: String, network: String = "") -> String {
    "services: {a: {image: x, \(service)}, b: {image: x}}\nnetworks: {default: {\(network)}}\n"
      + "secrets: {key: {content: k}}"
  }

  private func spec(_ service: String) throws -> ServiceSpec { try Documents().stack(file(service)).services[0].spec }

  @Test(arguments: [("", true), ("deploy: {resources: {}}", true), ("deploy: {replicas: 1}", false)])
  func aComposeDeploySectionWithMoreThanResourcesEnablesSwarmDefaults(_ line: String, followsCompose: Bool) throws {
    let task = try spec(line).task
    #expect(task.restart.condition == (followsCompose ? .onFailure : .any))
    #expect(task.container.options.keepsFiles == followsCompose)
    #expect(task.container.allowNewPrivileges == followsCompose)
  }

  @Test func explicitSettingsOverrideComposeDefaults() throws {
    let task = try spec("restart: always, security_opt: [no-new-privileges]").task
    #expect(task.restart.condition == .any)
    #expect(!task.container.allowNewPrivileges)
  }

  @Test func theApplyCommandReadsAComposeFileWithoutDockerComposeDefaults() throws {
    let text = file(
      "command: a && b, environment: [A], cpu_shares: 5, depends_on: [b], healthcheck: {test: x}, "
        + "secrets: [{source: key, mode: 0400}]")
    let spec = try Documents().read(("f.yaml", text)).services[0].spec
    #expect(spec.task.container.args == ["a", "&&", "b"])
    #expect(spec.task.container.options == ContainerOptions())
    #expect(spec.task.container.secrets.map(\.isOwnedByUser) == [false])
    #expect(!spec.task.container.allowNewPrivileges)
    #expect(spec.task.restart.condition == .any)
    #expect(spec.task.liveness?.waitsForFirstSuccess == false)
    #expect(spec.startsAfterStart.isEmpty)
  }

  @Test func anOverrideFileReplacesADependencyConditionAndALogDriver() throws {
    let base = file(
      "depends_on: {b: {condition: service_completed_successfully}}, "
        + "logging: {driver: local, options: {max-file: 7}}")
    let over = "services: {a: {depends_on: [b], logging: {driver: json-file}}}"
    let spec = try Documents().stack(base, over).services[0].spec
    #expect(spec.startsAfterCompletion.isEmpty)
    #expect(spec.startsAfterStart == ["shop_b"])
    #expect(spec.task.container.options.logMaxFiles == 0)
    let sameDriver = try Documents().stack(base, "services: {a: {logging: {driver: local}}}")
    #expect(sameDriver.services[0].spec.task.container.options.logMaxFiles == 7)
  }

  @Test func composeLinksSetTheStartOrderUnlessTheyFormACycle() throws {
    #expect(try spec("links: [b]").startsAfterStart == ["shop_b"])
    let set = try Documents().stack(file("links: [b]"), "services: {b: {links: [a]}}")
    #expect(set.services.flatMap(\.spec.startsAfter).isEmpty)
  }

  @Test func aRangeOfAThousandPortsIsPublished() throws {
    #expect(try spec("ports: ['10000-10999:10000-10999/udp']").task.ports.map(\.hostPort) == Array(10000...10999))
  }

  @Test func aSecretModeFromAVariableStaysOctalInTheMergedConfig() throws {
    let over = "services:\n  a:\n    secrets:\n      - source: key\n        mode: ${MODE:-400}"
    let sources = [file(""), over].map { DocumentSource(name: "f.yaml", directory: "dir", text: $0) }
    let set = try Documents().stack(try Documents().reader.mergedJSON("shop", from: sources))
    #expect(set.services[0].spec.task.container.secrets.map(\.mode) == [0o400])
  }

  @Test(arguments: [
    ("command: a & b", "", "first unquoted &"),
    ("secrets: [{source: key, mode: 400}]", "", "means 0620; write 0400"),
    ("pull_policy: daily", "", "pulled by age"), ("pull_policy: every_12h", "", "pulled by age"),
    ("", "ipam: {config: [{subnet: 172.28.0.0/24}]}", "trusts this subnet"),
  ]) func aSettingWithASurprisingEffectGetsAWarning(_ service: String, _ network: String, _ text: String) throws {
    let set = try Documents().stack(file(service, network: network))
    #expect(set.warnings.map { $0.message.contains(text) } == [true], "\(set.warnings)")
  }

  @Test(arguments: [
    ("172.29.0.5", "", "in no subnet"), ("172.28.0.255", "", "broadcast"), ("172.28.0.5", "scale: 2", "one replica"),
    ("172.28.0.5", "deploy: {mode: global}", "one replica"),
  ]) func anUnusableFixedAddressIsReportedAsUnsupported(_ address: String, _ line: String, _ text: String) throws {
    let service = "networks: {default: {ipv4_address: \(address)}}, \(line)"
    let set = try Documents().stack(file(service, network: "ipam: {config: [{subnet: 172.28.0.0/24}]}"))
    #expect(set.unsupported.map { $0.message.contains(text) } == [true], "\(set.unsupported)")
    #expect(set.services[0].spec.task.networks.map(\.address) == [nil])
  }

  @Test(arguments: [
    ("networks: {default: {ipv4_address: 1.2.3}}", "", "not an IPv4 address"),
    ("", "driver_opts: {com.docker.network.bridge.host_binding_ipv4: localhost}", "not an IP address"),
    ("post_start: [{user: root}]", "", "has no command"),
    ("command: a \"b", "", "no closing \""),
  ]) func aMalformedComposeValueIsAnError(_ service: String, _ network: String, _ text: String) {
    let error = #expect(throws: DocumentError.self) { try Documents().stack(file(service, network: network)) }
    #expect(error?.message.contains(text) == true)
  }

  @Test(arguments: [
    ("", "driver_opts: {com.docker.network.bridge.enable_icc: 'false'}", "reach each other"),
    ("", "driver_opts: {com.docker.network.bridge.enable_ip_masquerade: 0}", "internal: true"),
    ("pre_start: [{command: a, volumes: [/data]}]", "", "make the step a service"),
  ]) func aKeyThatCannotBeObeyedIsRefused(_ service: String, _ network: String, _ text: String) throws {
    let set = try Documents().stack(file(service, network: network))
    #expect(set.unsupported.count == 1 && set.unsupported[0].message.contains(text))
  }

  @Test func aStepInheritsItsServicesKeysAndMayOverrideThem() throws {
    let own =
      "user: root, read_only: false, cap_add: [CHOWN], cap_drop: [MKNOD], entrypoint: [], group_add: [audio], "
      + "cpus: 2, mem_limit: 1g, env_file: step.env"
    let keys =
      "user: '70', read_only: true, entrypoint: [e], cap_add: [KILL], mem_limit: 64m, "
      + "pre_start: [{command: a}, {command: b, \(own)}]"
    var documents = Documents()
    documents.files["dir/step.env"] = "A=1"
    let service = ClusterService(id: "s", spec: try documents.stack(file(keys)).services[0].spec)
    let tasks = [1, 2].map { step in
      var run = TaskRun()
      run.step = step
      return ClusterTask(id: "t", run, of: service, at: .epoch).spec
    }
    #expect(StepSettings(of: tasks[0]) == StepSettings(of: service.spec.task) && tasks[0].container.user == "70")
    let step = tasks[1].container
    #expect(step.user == "root" && !step.readOnly && step.entrypoint == [] && step.env == ["A=1"])
    #expect(step.capAdd.count == 2 && step.capDrop.count == 1 && step.options.groups == ["audio"])
    #expect(tasks[1].limits.memoryBytes == 1 << 30 && tasks[1].limits.nanoCPUs == 2_000_000_000)
  }
}
