import Manifests

package struct ServiceLabel: Sendable {
  package let key: String
  package let value: String

  package init(parsing text: String) throws { (key, value) = try KeyValue.parseLabel(text) }
}

extension [ServiceLabel] {
  package var byKey: [String: String] { Dictionary(map { ($0.key, $0.value) }) { $1 } }
}
