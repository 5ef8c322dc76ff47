extension ServiceSpec {
  /// The level that a manager needs to store this spec.
  @HighestLevel package var requiredFeatureLevel: FeatureLevel {
    task.requiredFeatureLevel
    if !startsAfterCompletion.isEmpty { .stacks }
    if schedule != nil { .commands }
    if !backups.isEmpty { .safeguards }
    if !standbys.isEmpty || !https.isEmpty { .availability }
    if standbys.values.contains(where: { $0.bandwidth != nil }) { .verification }
    if backups.values.contains(where: { !$0.verify.isEmpty }) { .verification }
    if !http.isEmpty || usesGRPC || https.contains(where: { !$0.host.contains(".") }) { .verification }
    if imageUpdates != nil { .resilience }
    if !uncopiedTargets.isEmpty { .independence }
    if defaultStandby != nil || isDisposable || asksForWAL { .survival }
  }
}

extension TaskSpec {
  /// The level that a node needs to store or to run this template.
  @HighestLevel package var requiredFeatureLevel: FeatureLevel {
    container.requiredFeatureLevel
    if needsClusterNetwork || network == .none { .networks }
    if pin { .volumes }
    if isRoundRobin || !networkOf.isEmpty || !placement.spread.isEmpty { .stacks }
    if ports.contains(where: \.isAssigned) { .stacks }
    if imageCheckTimings != nil || networks.contains(where: { $0.address != nil }) { .compose }
    // Nodes below the level `compose` would take minutes to write the firewall rules for this many ports.
    if ports.count > 256 { .compose }
    if hasProxySettings { .availability }
    if network != .host, ports.contains(where: \.isIPv6Only) { .verification }
  }
}

extension ContainerSpec {
  @HighestLevel fileprivate var requiredFeatureLevel: FeatureLevel {
    for mount in mounts { mount.requiredFeatureLevel }
    if usesSecrets { .secrets }
    // Newer options such as `keepsFiles` need only `.stacks`, the level of 0.2.0. They are set implicitly for existing
    // Compose files, and those files must stay deployable while the cluster is being upgraded.
    if options != ContainerOptions() || hostname.contains("{") { .stacks }
    if !options.postStart.isEmpty || !options.preStop.isEmpty { .compose }
    if options.logDriver == .journald || options.readsDockerLogs { .verification }
    if options.logDriver == .gelf || !options.logAddress.isEmpty || !options.logLabels.isEmpty { .survival }
    if devices.contains(where: CDIName.isValid) { .resilience }
    if !options.preStart.isEmpty { .survival }
  }
}

extension Mount {
  @HighestLevel fileprivate var requiredFeatureLevel: FeatureLevel {
    if kind == .volume || createsSource || !propagation.isEmpty { .volumes }
    if !subpath.isEmpty || !tmpfsOptions.isEmpty { .stacks }
    if !recursive.isEmpty { .dataRecords }
  }
}
