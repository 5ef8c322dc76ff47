import ClusterModel
import Containerd
import Foundation

extension ContainerdRuntime {
  private func logDriver(of task: ClusterTask) -> ContainerOptions.LogDriver {
    task.spec.container.options.logDriver ?? configuration.logDriver
  }

  /// Returns the value for `ContainerRecipe.logForwarding`.
  func logForwarding(of task: ClusterTask, _ recipe: ContainerRecipe) -> [String] {
    switch logDriver(of: task) {
    case .local: return []
    case .discard: return ["none"]
    case .journald: return task.journalFields
    case .gelf:
      guard let receiver = task.spec.container.options.logReceiver else { return [] }
      let fields = task.gelfFields(on: configuration.machine.hostname, recipe)
      guard let json = try? JSONEncoder().encode(fields) else { return [] }
      return ["gelf", receiver.host, "\(receiver.port)", String(decoding: json, as: UTF8.self)]
    }
  }

  /// Returns a warning for each thing that the task asks for, and that this node lacks.
  func warnings(about task: ClusterTask) -> [String] {
    let lacksJournal = logDriver(of: task) == .journald && access(LogDriver.journalSocketPath, F_OK) != 0
    // The copy in a drill or a rehearsal always counts, because the check for spare memory needs the memory cgroup.
    let isCopy = task.spec.container.labels[Drill.label] != nil
    let unenforced = ResourceControl.missing().filter { $0.isRequested(by: task.spec) || $0 == .memory && isCopy }
    return (lacksJournal ? [TaskStatus.noJournalWarning] : []) + unenforced.map(\.warning)
  }
}

extension ClusterTask {
  /// The task's journald fields. The `CONTAINER_` fields follow Docker:
  /// https://docs.docker.com/engine/logging/drivers/journald/
  var journalFields: [String] {
    let container = spec.container
    let tag = logTag(name: displayName)
    let fields: KeyValuePairs = [
      "SYSLOG_IDENTIFIER": tag.isEmpty ? serviceName : tag, "CONTAINER_TAG": tag, "CONTAINER_NAME": displayName,
      "CONTAINER_ID": shortID, "CONTAINER_ID_FULL": id.rawValue, "IMAGE_NAME": container.image,
      "WARREN_STACK": container.labels[ServiceSpec.stackLabel] ?? "", "WARREN_SERVICE": serviceName,
      "WARREN_SLOT": "\(slot)",
    ]
    // Omit values with a line feed, which would begin another field.
    return fields.filter { !$0.value.isEmpty && $0.value.utf8.allSatisfy { $0 >= 0x20 } }.map {
      "\($0.key)=\($0.value)"
    }
  }

  /// The fields that all GELF messages of the task have, as in Docker:
  /// https://docs.docker.com/engine/logging/drivers/gelf/
  fileprivate func gelfFields(on host: String, _ recipe: ContainerRecipe) -> [String: String] {
    let container = spec.container
    let stack = container.labels[ServiceSpec.stackLabel] ?? ""
    let isOfCompose = spec.followsCompose || stack.isEmpty
    let name = isOfCompose ? composeName(project: stack, stated: nil) : swarmName
    let tag = logTag(name: name)
    var fields = [
      "host": host, "_container_id": id.rawValue, "_container_name": name, "_image_id": recipe.image.digest,
      "_image_name": container.image, "_command": recipe.commandLine.joined(separator: " "),
      "_tag": tag.isEmpty ? shortID : tag,
      "_created": Date(timeIntervalSince1970: Double(meta.createdAt.seconds)).formatted(.iso8601),
    ]
    let labels = [recipe.image.config.labels, composeLabels(project: stack), swarmLabels, container.labels]
    for key in container.options.logLabels {
      if let value = labels.compactMap({ $0[key] }).last { fields[key.hasPrefix("_") ? key : "_\(key)"] = value }
    }
    // The fields become an argument of the log driver, whose size the kernel limits.
    return fields.mapValues { $0.clipped(toBytes: 1024) }
  }

  private var shortID: String { String(id.rawValue.prefix(12)) }

  /// The tag with its placeholders filled in: https://docs.docker.com/engine/logging/log_tags/
  private func logTag(name: String) -> String {
    let placeholders = [
      "Name": name, "ID": shortID, "FullID": id.rawValue, "ImageName": spec.container.image, "DaemonName": "warren",
    ]
    return spec.container.options.logTag.replacing(/\{\{ *\.([A-Za-z]+) *\}\}/) {
      placeholders[String($0.1)] ?? String($0.0)
    }
  }
}
