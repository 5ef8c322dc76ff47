/// Expands Swarm's placeholders, such as `{{.Task.Slot}}`. Any other `{{...}}` stays as text.
///
/// https://docs.docker.com/engine/swarm/services/#create-services-using-templates
package struct TaskTemplate {
  private var values: [String: String]

  /// A template with only the values that are known before a task exists.
  package init(service id: ServiceID, name: String, slot: Int) {
    values = [".Service.ID": id.rawValue, ".Service.Name": name]
    if slot > 0 { values[".Task.Slot"] = "\(slot)" }
  }

  package init(_ task: ClusterTask, on node: ClusterNode) {
    self.init(service: task.serviceID, name: task.serviceName, slot: task.slot)
    // As in Swarm, `.Task.Slot` expands to the node id for a global service.
    let slot = task.slot > 0 ? "\(task.slot)" : node.id.rawValue
    let more = [
      ".Task.Slot": slot, ".Task.ID": task.id.rawValue, ".Task.Name": "\(task.serviceName).\(slot).\(task.id)",
      ".Node.ID": node.id.rawValue,
      ".Node.Hostname": node.description.hostname, ".Node.Platform.OS": node.description.os,
      ".Node.Platform.Architecture": node.description.architecture,
    ]
    values.merge(more) { $1 }
  }

  /// A template with dummy values, for validating what a text will expand to.
  static var sample: TaskTemplate {
    let task = ClusterTask(
      id: "x", serviceID: "x", serviceName: "x", slot: 1, revision: 1,
      spec: TaskSpec(container: ContainerSpec(image: "")))
    return TaskTemplate(task, on: ClusterNode(id: "x", roles: [], description: NodeDescription(hostname: "x")))
  }

  package func expand(_ text: String) -> String {
    guard text.utf8.contains(UInt8(ascii: "{")) else { return text }
    // Avoid a regular expression, which would be recompiled for every mount of every task that the scheduler places.
    var expanded = ""
    var rest = text[...]
    while let close = rest.firstRange(of: "}}") {
      let inner = rest[..<close.lowerBound].split(separator: "{", omittingEmptySubsequences: false).last ?? rest
      let before = rest[..<inner.startIndex]
      let words = inner.split(separator: " ")
      if before.hasSuffix("{{"), words.count == 1, let value = values[String(words[0])] {
        expanded += before.dropLast(2) + value
      } else {
        expanded += rest[..<close.upperBound]
      }
      rest = rest[close.upperBound...]
    }
    return expanded + rest
  }

  /// The expanded text, or nil if a placeholder remains in it.
  package func resolve(_ text: String) -> String? {
    let expanded = expand(text)
    return expanded.utf8.contains(UInt8(ascii: "{")) ? nil : expanded
  }
}
