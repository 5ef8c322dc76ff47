import ClusterModel
import Testing

@testable import Deploying
@testable import Manifests

/// The notes and warnings about files that mean something else in Warren than on Swarm.
struct SwarmMeaningTests {
  private func read(_ keys: String, image: String = "box") throws -> DocumentSet {
    let source = DocumentSource(name: "stack.yml", directory: "/", text: "services: {a: {image: \(image), \(keys)}}")
    return try DocumentReader.system.readStack("s", from: [source])
  }

  @Test(
    arguments: [
      ("privileged: true", true), ("privileged: false", false), ("network_mode: host", true), ("pid: host", true),
      ("network_mode: none", false), ("devices: [/dev/fuse]", true), ("security_opt: ['seccomp:unconfined']", true),
      ("security_opt: ['no-new-privileges:false']", false), ("restart: always", false),
    ])
  func `A key that Swarm ignores is named, and may give more power`(key: String, givesPower: Bool) throws {
    let set = try read("\(key), deploy: {replicas: 1}")
    #expect(set.services[0].swarm.ignoredKeys.map(\.givesPower) == [givesPower])
    #expect(set.differencesFromSwarm[0].hasSuffix("\(key.prefix { $0 != ":" }) (s_a)"))
  }

  @Test func `Set-uid programs are named until the file decides`() throws {
    let named = { (keys: String) in try read(keys).differencesFromSwarm.contains { $0.contains("set-uid") } }
    #expect(try named("deploy: {replicas: 1}"))
    #expect(try !named("deploy: {replicas: 1}, security_opt: ['no-new-privileges:false']"))
    #expect(try !named("user: www"))
  }

  @Test(
    arguments: [
      ("0 30 2 * * ?", #"{schedule: "30 2 * * *"}"#), ("@daily", #"{schedule: "@daily"}"#),
      ("CRON_TZ=Asia/Tokyo 5 4 * * *", #"{schedule: "5 4 * * *", time_zone: Asia/Tokyo}"#),
    ])
  func `The labels of swarm-cronjob get a schedule that Warren reads`(theirs: String, own: String) throws {
    let labels = "labels: [swarm.cronjob.enable=true, 'swarm.cronjob.schedule=\(theirs)']"
    #expect(try read("deploy: {replicas: 0, \(labels)}").warnings.contains { $0.message.contains("x-warren: \(own)") })
    #expect(try read("deploy: {\(labels)}, x-warren: \(own)").warnings.isEmpty)
  }

  @Test(arguments: [
    ("disk == SSD", true), ("Disk == ssd", true), ("disk != SSD", true), ("disk == ssd", false), ("disk == hdd", false),
  ])
  func `A constraint that misses a label only by its case gets a warning`(constraint: String, warns: Bool) throws {
    var node = ClusterNode(id: "n1", roles: [.worker], description: NodeDescription(hostname: "n1"))
    node.labels = ["disk": "ssd"]
    let spec = try read("deploy: {placement: {constraints: ['node.labels.\(constraint)']}}").services[0].spec
    #expect(spec.warnings(among: [node]).contains { $0.contains("only in case") } == warns)
  }

  @Test func `keepalived gets a note without a socket`() throws {
    #expect(try read("user: root", image: "osixia/keepalived").notes.contains { $0.message.contains("ingress enable") })
  }
}
