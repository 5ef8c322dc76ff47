import ClusterModel
import Foundation
import SwiftProtobuf
import Testing
import WarrenAPI
import WarrenProto

@testable import AccessControl
@testable import ClusterStore

/// A deployer sets each field of a service alone, to random values.
@Suite struct DeployerFieldTests {
  private typealias JSON = [String: Any]

  /// The nested messages whose fields are set one by one.
  private static let groups: Set = ["task", "container", "options", "placement"]

  /// The fields that a deployer may not change freely, because they change what a service can reach.
  private static let refused = """
    backups container.cap_add container.hostname container.configs container.devices container.image container.mounts
    container.secret_env container.secrets container.ulimits http https name options.device_cgroup_rules
    options.docker_api_paths options.host_ipc options.host_pid options.live_paths options.oom_score_adjust
    options.post_start options.pre_stop options.privileged options.security_options options.sysctls
    placement.constraints standbys task.network task.network_aliases task.network_of task.networks task.ports
    options.docker_logs options.log_tag options.log_address options.log_labels default_standby disposable
    options.pre_start
    """
  /// The fields that change only what runs. `DeployerTests` covers the labels that are an exception.
  private static let allowed = """
    container.allow_new_privileges container.args container.entrypoint container.entrypoint_set container.env
    container.cap_drop container.init container.labels container.read_only container.stop_grace container.stop_signal
    container.user container.working_directory global grpc labels options.cpu_shares options.dns options.dns_options
    options.dns_search options.exposed_ports options.extra_hosts options.groups options.keep_files options.log_max_bytes
    options.log_max_files options.memory_swap_bytes options.pull_policy options.shm_bytes options.stdin_open options.tty
    options.unset_env placement.max_per_node placement.spread replicated rollback schedule starts_after
    starts_after_completion starts_after_start task.dns_round_robin task.ignore_image_health task.image_check_timings
    task.limits task.liveness task.pids_limit task.pin task.readiness task.reservations task.restart update
    options.log_driver image_updates no_copy restarts_with no_standby starts_after_optional
    """

  private func paths(in message: String, _ schema: ProtoSchema) -> [[String]] {
    schema.messages[message, default: []].flatMap { field in
      Self.groups.contains(field.name) ? paths(in: field.type, schema).map { [field.name] + $0 } : [[field.name]]
    }
  }

  private func json(_ spec: ServiceSpec) throws -> JSON {
    var options = JSONEncodingOptions()
    options.preserveProtoFieldNames = true
    return try #require(JSONSerialization.jsonObject(with: spec.wire.jsonUTF8Data(options: options)) as? JSON)
  }

  private func copying(_ path: ArraySlice<String>, from source: JSON?, to target: JSON?) -> JSON {
    var result = target ?? [:]
    let key = path[path.startIndex]
    result[key] =
      path.count == 1 ? source?[key] : copying(path.dropFirst(), from: source?[key] as? JSON, to: result[key] as? JSON)
    return result
  }

  /// The grants that the spec would gain if its networks and secrets existed outside every stack.
  private func gains(of spec: ServiceSpec, in view: StoreView) -> [Grant] {
    var view = view
    for name in spec.task.networks.map(\.name) { view.set(ClusterNetwork(id: .random(), name: name)) }
    for (use, reference) in spec.task.container.secretReferences {
      view.set(ClusterSecret(id: .random(), kind: use.kind, name: reference.name))
    }
    let change = ReachChange(from: view, to: view, StackOwnership(stacks: ["shop"], view: view))
    return change.gains(of: ClusterService(id: "s", spec: spec))
  }

  @Test func everyServiceFieldIsListedAsAllowedOrRefusedForDeployers() throws {
    var base = ServiceSpec(name: "shop_app", task: TaskSpec(container: ContainerSpec(image: "app:1")))
    base.task.container.capDrop = ["ALL"]
    base.task.placement.constraints = ["node.role==worker"]
    base.labels = [ServiceSpec.stackLabel: "shop"]
    var view = StoreView()
    view.set(ClusterService(id: "s", spec: base))
    let target = try json(base)
    let all = paths(in: "ServiceSpec", try ProtoSchema())
    var isRefused: [String: Bool] = [:]
    for seed: UInt64 in 1...60 {
      var random = RandomModel(seed: seed)
      let source = try json(random.service().spec)
      for path in all {
        var target = target
        if ["global", "replicated"].contains(path[0]) { target["replicated"] = nil }
        let data = try JSONSerialization.data(withJSONObject: copying(path[...], from: source, to: target))
        guard var spec = try? ServiceSpec(wire: .init(jsonUTF8Data: data)), spec != base else { continue }
        spec.labels.merge(base.labels) { $1 }
        let keys = ServiceLimits.violations(from: base, to: spec) + gains(of: spec, in: view).map(\.key)
        #expect(!keys.contains("its settings"), "\(path) is refused without its key")
        let name = path.suffix(2).joined(separator: ".")
        isRefused[name] = isRefused[name] == true || !keys.isEmpty
      }
    }
    func words(_ text: String) -> [String] { text.split(whereSeparator: \.isWhitespace).map(String.init).sorted() }
    let untried = all.map { $0.suffix(2).joined(separator: ".") }.filter { isRefused[$0] == nil }
    #expect(untried == [])
    #expect(isRefused.filter(\.value).keys.sorted() == words(Self.refused))
    #expect(isRefused.filter { !$0.value }.keys.sorted() == words(Self.allowed))
  }
}
