import ClusterModel

extension DockerDocuments {
  /// The container events since an earlier catalog. Traefik rereads all containers after each event.
  package func events(since earlier: DockerDocuments) -> [DockerDocument] {
    let (before, after) = (earlier.containerTasks, containerTasks)
    let (old, new) = (before.indexed(by: \.id), after.indexed(by: \.id))
    var events: [DockerDocument] = []
    for task in before where earlier.isRunning(task) && runningAttempt(of: new[task.id]) != task.status.attempt {
      // A container that is only no longer ready has not exited.
      let exit = catalog.task(task.id).flatMap(lastExit).flatMap { $0.at == task.status.lastExit?.at ? nil : $0 }
      events.append(earlier.event("die", of: task, exit: exit, at: now))
    }
    for task in after {
      events += actions(of: task, from: old[task.id], in: earlier).map {
        event($0, of: task, exit: $0 == "die" ? lastExit(of: task) : nil, at: now)
      }
    }
    return events + before.filter { new[$0.id] == nil }.map { earlier.event("destroy", of: $0, exit: nil, at: now) }
  }

  private func actions(of task: ClusterTask, from old: ClusterTask?, in earlier: DockerDocuments) -> [String] {
    let oldAttempt = earlier.runningAttempt(of: old)
    var actions: [String] = []
    if isRunning(task), task.status.attempt != oldAttempt {
      actions.append("start")
    } else if isRunning(task), labels(of: task) != old.map(earlier.labels) {
      // Traefik ignores `update`.
      actions.append(isForMonitor ? "update" : "health_status: healthy")
    } else if isForMonitor, !isRunning(task), oldAttempt == nil, let exit = lastExit(of: task),
      exit.at != old?.status.lastExit?.at
    {
      // The container both started and ended between the two catalogs.
      actions += ["start", "die"]
    }
    if let health = health(of: task), health != .starting, health != old.flatMap(earlier.health) {
      actions.append("health_status: \(health)")
    }
    return actions
  }

  private func runningAttempt(of task: ClusterTask?) -> Int? {
    task.flatMap { isRunning($0) ? $0.status.attempt : nil }
  }

  private func event(_ action: String, of task: ClusterTask, exit: ExitStatus?, at time: Timestamp) -> DockerDocument {
    let (id, name, labels) = (id(of: task), name(of: task), labels(of: task))
    let image = task.spec.container.image
    let attributes = [
      "type": ["container"], "event": [action, String(action.prefix { $0 != ":" })], "scope": ["local"],
      "container": [id, String(id.prefix(12)), task.id.rawValue, task.swarmName] + names(of: task), "image": [image],
    ]
    return DockerDocument(id: id, name: name, labels: labels, attributes: attributes) {
      var details = labels.merging(["name": name, "image": image]) { $1 }
      details["exitCode"] = exit.map { "\($0.code)" }
      let actor: [String: Any] = ["ID": id, "Attributes": details]
      return [
        "Type": "container", "Action": action, "Actor": actor, "status": action, "id": id, "from": image,
        "scope": "local", "time": time.seconds, "timeNano": time.nanosecondsSinceEpoch,
      ]
    }
  }
}
