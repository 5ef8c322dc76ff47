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

  /// Their fields are set one by one.
  private static let groups: Set = ["task", "container", "options", "placement"]

  /// These change what a service can reach.
  private static let refused = """
    """
  /// These change only what runs. `image` and `labels` have tests of their own in `DeployerTests`.
  private static let allowed = """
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

  @Test func everyFieldIsAllowedOrRefusedOnPurpose() throws {
    var base = ServiceSpec(name: "shop_app", task: TaskSpec(container: ContainerSpec(image: "app:1")))
    base.task.container.capDrop = ["ALL"]
    base.task.placement.constraints = ["node.role==worker"]
    let limits = ServiceLimits(ownership: StackOwnership(stacks: ["shop"], view: StoreView()))
    let target = try json(base)
    let all = paths(in: "ServiceSpec", try ProtoSchema())
    var isRefused: [String: Bool] = [:]
    for seed: UInt64 in 1...60 {
      var random = RandomModel(seed: seed)
      let source = try json(random.service().spec)
      for path in all {
        let data = try JSONSerialization.data(withJSONObject: copying(path[...], from: source, to: target))
        // Two members of one `oneof`.
        guard let wire = try? Warren_V1_ServiceSpec(jsonUTF8Data: data) else { continue }
        let spec = try ServiceSpec(wire: wire)
        guard spec != base else { continue }
        let key = limits.violation(from: base, to: spec)
        #expect(key != "its settings", "\(path) is refused without its key")
        let name = path.suffix(2).joined(separator: ".")
        isRefused[name] = isRefused[name] == true || key != nil
      }
    }
    func words(_ text: String) -> [String] { text.split(whereSeparator: \.isWhitespace).map(String.init).sorted() }
    let untried = all.map { $0.suffix(2).joined(separator: ".") }.filter { isRefused[$0] == nil }
    #expect(untried == [])
    #expect(isRefused.filter(\.value).keys.sorted() == words(Self.refused))
    #expect(isRefused.filter { !$0.value }.keys.sorted() == words(Self.allowed))
  }
}
