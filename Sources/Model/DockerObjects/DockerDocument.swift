/// An API object, with the attributes that filters match against.
package struct DockerDocument {
  package let id: String
  package let name: String
  let labels: [String: String]
  /// The values of each filter key. `id` and `name` are needed only for an object that has several.
  let attributes: [String: [String]]
  /// Whether it is an object of Swarm, whose `name` filter matches only a prefix.
  let isOfSwarm: Bool
  /// Builds the JSON object. It is a closure so that only the documents that are sent get built.
  package let body: () -> [String: Any]

  package init(
    id: String, name: String, labels: [String: String], attributes: [String: [String]] = [:], isOfSwarm: Bool = false,
    body: @escaping () -> [String: Any]
  ) {
    self.id = id
    self.name = name
    self.labels = labels
    self.attributes = attributes
    self.isOfSwarm = isOfSwarm
    self.body = body
  }
}

extension [DockerDocument] {
  /// Finds the one document with this id, with this name, or whose id has this prefix.
  package func find(_ text: String) -> DockerDocument? {
    let matches = [
      filter { $0.id == text }, filter { $0.name == text }, filter { !text.isEmpty && $0.id.hasPrefix(text) },
    ]
    return matches.first { $0.count == 1 }?.first
  }
}
