import ClusterModel
import Containerd
import Glibc

extension ContainerdRuntime {
  /// Returns the fields for the task's entries in journald, or none if its output stays in its log files.
  func journalFields(of task: ClusterTask) -> [String] {
    guard task.spec.container.options.logDriver ?? configuration.logDriver == .journald else { return [] }
    if access(LogDriver.journalSocketPath, F_OK) != 0 {
      configuration.warnings.add(TaskStatus.noJournalWarning, to: task.id)
    }
    return task.journalFields
  }
}

extension ClusterTask {
  /// The task's journald fields. The `CONTAINER_` fields and a tag's placeholders follow Docker:
  /// https://docs.docker.com/engine/logging/drivers/journald/
  var journalFields: [String] {
    let container = spec.container
    let shortID = String(id.rawValue.prefix(12))
    let placeholders = [
      "Name": displayName, "ID": shortID, "FullID": id.rawValue, "ImageName": container.image, "DaemonName": "warren",
    ]
    let tag = container.options.logTag.replacing(/\{\{ *\.([A-Za-z]+) *\}\}/) {
      placeholders[String($0.1)] ?? String($0.0)
    }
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
}
