package import ClusterModel

extension LocalPaths {
  /// Updates the configs in `spec` that are copies of local files to match those files. Other changes to the Compose
  /// file are not applied.
  /// - Parameter declared: the documents from which these paths were read.
  /// - Returns: a message for each path that cannot be sent from this machine.
  package func refreshCopies(in spec: inout ServiceSpec, from declared: DocumentSet) -> [String] {
    guard let index = declared.services.firstIndex(where: { $0.spec.name == spec.name }) else { return [] }
    let own = declared.services[index].spec.task.container
    let new = set.services[index].spec.task.container
    let targets = own.configs.map(\.target) + own.mounts.map(\.target)
    var container = spec.task.container
    var problems: [String] = []
    for path in declared.relativePaths where path.service == index && path.mount.readOnly {
      let inner = targets.filter { $0.hasPrefix(path.mount.target + "/") }
      let isPart = { (target: String) in target.isWithin(path.mount.target) && !inner.contains(where: target.isWithin) }
      let isCopy = { (mount: Mount) in mount.kind == .tmpfs && mount.readOnly && isPart(mount.target) }
      let files = container.configs.filter { isPart($0.target) }
      let isDirectory = container.mount(at: path.mount.target).map(isCopy) == true
      let isDeployedAsCopy = isDirectory || files.contains { $0.target == path.mount.target }
      guard isDeployedAsCopy else { continue }
      if files.isEmpty, !path.hasContent { continue }
      let subject = "\(path.origin.path) of \(spec.name)"
      let original = container.options.livePaths.first { $0.target == path.mount.target }
      let newOriginal = new.options.livePaths.first { $0.target == path.mount.target }
      let hasSameSource = files.allSatisfy {
        $0.name == path.origin(of: path.mount.source + $0.target.dropFirst(path.mount.target.count)).name
      }
      let hasSameOriginal = original?.nodeID == newOriginal?.nodeID && original?.source == newOriginal?.source
      var fitsInConfigs: Bool { !mounted.contains { $0.mount == path.mount } }
      if let original, !hasSameOriginal {
        problems.append(
          "\(subject) is not sent from here; its original is \(original.source) on node \(original.nodeID)")
      } else if !hasSameSource || !path.hasContent || !fitsInConfigs {
        problems.append(
          "\(subject) is not sent: it is another path now, empty or too large; run 'warren compose up -d'")
      } else {
        container.configs = container.configs.filter { !isPart($0.target) } + new.configs.filter { isPart($0.target) }
        container.mounts = container.mounts.filter { !isCopy($0) } + new.mounts.filter(isCopy)
        container.options.livePaths = container.options.livePaths.map { $0 == original ? newOriginal ?? $0 : $0 }
      }
    }
    spec.task.container = container
    return problems
  }
}
