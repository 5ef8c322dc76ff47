import ClusterModel
import Containerd
import Glibc

extension ContainerdRuntime {
  /// Returns the fields for the task's entries in journald, or none if its output stays in its log files.
  func journalFields(of task: ClusterTask) -> [String] {
    task.spec.container.options.logDriver ?? configuration.logDriver == .journald ? task.journalFields : []
  }

  /// Returns a warning for each thing that the task asks for, and that this node lacks.
  func warnings(about task: ClusterTask) -> [String] {
    let lacksJournal = !journalFields(of: task).isEmpty && access(LogDriver.journalSocketPath, F_OK) != 0
    // The copy in a drill or a rehearsal always counts, because the check for spare memory needs the memory cgroup.
    let isCopy = task.spec.container.labels[Drill.label] != nil
    let unenforced = ResourceControl.missing().filter { $0.isRequested(by: task.spec) || $0 == .memory && isCopy }
    return (lacksJournal ? [TaskStatus.noJournalWarning] : []) + unenforced.map(\.warning)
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
