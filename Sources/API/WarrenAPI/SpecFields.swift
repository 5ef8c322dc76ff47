package import ClusterModel
import Foundation

/// Describes service specs by the fields of their API message.
package enum SpecFields {
  /// One line for each field of the API's message that differs: `task.container.image: nginx:1 → nginx:2`.
  package static func differences(_ old: ServiceSpec, _ new: ServiceSpec) throws -> [String] {
    let (before, after) = (try fields(old), try fields(new))
    return Set(before.keys).union(after.keys).sorted().compactMap { key in
      let (left, right) = (before[key], after[key])
      return left == right ? nil : SafeText.singleLine("\(key): \(left ?? "-") → \(right ?? "-")")
    }
  }

  /// One line for each field that does not have its default: `task.container.image: nginx:1`.
  package static func declared(_ spec: ServiceSpec) throws -> [String] {
    let usual = try fields(ServiceSpec(name: "", task: TaskSpec(container: ContainerSpec(image: ""))))
    return try fields(spec).filter { usual[$0.key] != $0.value && $0.key != "name" }.sorted(on: \.key).map {
      SafeText.singleLine("\($0.key): \($0.value)")
    }
  }

  private static func fields(_ spec: ServiceSpec) throws -> [String: String] {
    var found: [String: String] = [:]
    func walk(_ value: Any, _ path: String) {
      switch value {
      case let object as [String: Any]:
        for (key, value) in object { walk(value, path.isEmpty ? key : "\(path).\(key)") }
      // As a whole: an element more would move all that follow.
      case let list as [Any] where !list.contains(where: { $0 is [String: Any] }):
        found[path] = list.map { "\($0)" }.joined(separator: " ")
      case let list as [Any]: for (index, value) in list.enumerated() { walk(value, "\(path)[\(index)]") }
      default: found[path] = "\(value)"
      }
    }
    var spec = spec
    if let summary = PortRanges.summary(of: spec.task.ports) {
      found["task.ports"] = summary
      spec.task.ports = []
    }
    walk(try JSONSerialization.jsonObject(with: spec.wire.jsonUTF8Data()), "")
    return found
  }
}
