import ClusterModel

// Pre-pulling: a task that has to stop before its replacement starts keeps running until its node has the new image. A
// mistyped tag or a slow registry therefore costs no downtime.
extension ServicePlanner {
  /// Asks the slots' nodes to pull the new image in advance, and fails the rollout if a pull fails.
  /// - Returns: the slots that may be replaced now.
  mutating func slotsWithImage(among slots: [Slot]) -> [Slot] {
    let request = imageRequest
    var ready: [Slot] = []
    for slot in slots {
      guard let task = current(slot).first(where: { needsNextImage($0, in: slot) }) else {
        ready.append(slot)
        continue
      }
      if task.nextImage == nil { tasks[task.id]?.nextImage = request }
      guard let fetch = task.status.nextImage, fetch.request == task.nextImage else { continue }
      guard fetch.failure.isEmpty else {
        service.rollout?.lastLines = []
        let reason = fetch.failure.withoutFullStop
        failRollout(because: "\(task.displayName) keeps running without the new image: \(reason)")
        return []
      }
      ready.append(slot)
    }
    return ready
  }

  /// Cancels the pre-pulls that no running rollout needs. A rollout that is resumed later requests them again.
  mutating func withdrawImageRequests() {
    for (id, task) in tasks where task.isMeantToRun && task.nextImage != nil {
      if service.rollout?.state != .running || task.nextImage?.revision != service.revision {
        tasks[id]?.nextImage = nil
      }
    }
  }

  private var imageRequest: ImageRequest {
    var request = ImageRequest(reference: service.spec.task.container.image, revision: service.revision, at: now)
    request.digest = service.imageDigests[service.revision] ?? ""
    request.pullPolicy = service.spec.task.container.options.pullPolicy
    return request
  }

  private func needsNextImage(_ task: ClusterTask, in slot: Slot) -> Bool {
    guard task.status.state == .running, !task.isStandby, let node = node(of: task) else { return false }
    // A node that cannot answer, or that the service is leaving, must not hold up the rollout.
    guard node.state == .ready, node.runtimeProblem.isEmpty, rules.allow(node) else { return false }
    if task.status.isUp, isStartFirst(replacing: current(slot)) { return false }
    return task.spec.container.image != imageRequest.reference || task.status.imageDigest != imageRequest.digest
  }
}
