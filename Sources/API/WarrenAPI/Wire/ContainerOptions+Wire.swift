import ClusterModel
import WarrenProto

extension ContainerOptions {
  init(wire: Warren_V1_ContainerOptions) {
    self.init()
    (isPrivileged, sysctls, extraHosts, groups) = (wire.privileged, wire.sysctls, wire.extraHosts, wire.groups)
    (dns, dnsSearch, dnsOptions, shmBytes) = (wire.dns, wire.dnsSearch, wire.dnsOptions, wire.shmBytes)
    (hasTTY, keepsStdinOpen, sharesHostPID, sharesHostIPC) = (wire.tty, wire.stdinOpen, wire.hostPid, wire.hostIpc)
    (securityOptions, deviceCgroupRules) = (wire.securityOptions, wire.deviceCgroupRules)
    (pullPolicy, logMaxBytes, logMaxFiles) = (
      PullPolicy(rawValue: wire.pullPolicy) ?? .always, wire.logMaxBytes, Int(wire.logMaxFiles)
    )
    (dockerAPIPaths, exposedPorts) = (wire.dockerApiPaths, wire.exposedPorts)
    keepsFiles = wire.keepFiles
    unsetEnv = wire.unsetEnv
    cpuShares = Int(wire.cpuShares)
    memorySwapBytes = wire.memorySwapBytes
    oomScoreAdjust = Int(wire.oomScoreAdjust)
    preStart = wire.preStart.map(LifecycleHook.init(wire:))
    postStart = wire.postStart.map(LifecycleHook.init(wire:))
    preStop = wire.preStop.map(LifecycleHook.init(wire:))
    livePaths = wire.livePaths.map(LivePath.init(wire:))
    logDriver = LogDriver(rawValue: wire.logDriver)
    logTag = wire.logTag
    logAddress = wire.logAddress
    logLabels = wire.logLabels
    readsDockerLogs = wire.dockerLogs
    unknown = UnknownFields(of: wire)
  }

  var wire: Warren_V1_ContainerOptions {
    .with {
      ($0.privileged, $0.sysctls, $0.extraHosts, $0.groups) = (isPrivileged, sysctls, extraHosts, groups)
      ($0.dns, $0.dnsSearch, $0.dnsOptions, $0.shmBytes) = (dns, dnsSearch, dnsOptions, shmBytes)
      ($0.tty, $0.stdinOpen, $0.hostPid, $0.hostIpc) = (hasTTY, keepsStdinOpen, sharesHostPID, sharesHostIPC)
      ($0.securityOptions, $0.deviceCgroupRules) = (securityOptions, deviceCgroupRules)
      ($0.pullPolicy, $0.logMaxBytes, $0.logMaxFiles) = (
        pullPolicy == .always ? "" : pullPolicy.rawValue, logMaxBytes, UInt32(clamping: logMaxFiles)
      )
      ($0.dockerApiPaths, $0.exposedPorts) = (dockerAPIPaths, exposedPorts)
      $0.keepFiles = keepsFiles
      $0.unsetEnv = unsetEnv
      $0.cpuShares = UInt32(clamping: cpuShares)
      $0.memorySwapBytes = memorySwapBytes
      $0.oomScoreAdjust = Int32(clamping: oomScoreAdjust)
      $0.preStart = preStart.map(\.wire)
      $0.postStart = postStart.map(\.wire)
      $0.preStop = preStop.map(\.wire)
      $0.livePaths = livePaths.map(\.wire)
      $0.logDriver = logDriver?.rawValue ?? ""
      $0.logTag = logTag
      $0.logAddress = logAddress
      $0.logLabels = logLabels
      $0.dockerLogs = readsDockerLogs
      $0.restore(unknown)
    }
  }
}

extension LivePath {
  init(wire: Warren_V1_LivePath) {
    self.init(nodeID: NodeID(wire.nodeID), source: wire.source, target: wire.target, copyTargets: wire.copyTargets)
    inode = wire.inode
  }

  var wire: Warren_V1_LivePath {
    .with {
      $0.nodeID = nodeID.rawValue
      $0.source = source
      $0.target = target
      $0.copyTargets = copyTargets
      $0.inode = inode
    }
  }
}

extension LifecycleHook {
  init(wire: Warren_V1_LifecycleHook) {
    self.init(command: wire.command)
    user = wire.user
    workingDirectory = wire.workingDirectory
    env = wire.env
    image = wire.image
    isPrivileged = wire.privileged
    if wire.hasSettings { settings = StepSettings(wire: wire.settings) }
  }

  var wire: Warren_V1_LifecycleHook {
    .with {
      $0.command = command
      $0.user = user
      $0.workingDirectory = workingDirectory
      $0.env = env
      $0.image = image
      $0.privileged = isPrivileged
      if let settings { $0.settings = settings.wire }
    }
  }
}

extension StepSettings {
  init(wire: Warren_V1_StepSettings) {
    self.init()
    if wire.entrypointSet { entrypoint = wire.entrypoint }
    isPrivileged = wire.privileged
    readOnly = wire.readOnly
    capAdd = wire.capAdd
    capDrop = wire.capDrop
    groups = wire.groups
    limits = Resources(wire: wire.limits)
  }

  var wire: Warren_V1_StepSettings {
    .with {
      $0.entrypoint = entrypoint ?? []
      $0.entrypointSet = entrypoint != nil
      $0.privileged = isPrivileged
      $0.readOnly = readOnly
      $0.capAdd = capAdd
      $0.capDrop = capDrop
      $0.groups = groups
      $0.limits = limits.wire
    }
  }
}
