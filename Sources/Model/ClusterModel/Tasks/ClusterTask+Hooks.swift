extension ClusterTask {
  package var awaitsPostStart: Bool { !spec.container.options.postStart.isEmpty && !status.isPostStartDone }
}
