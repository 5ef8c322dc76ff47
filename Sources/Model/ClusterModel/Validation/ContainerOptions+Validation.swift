extension ContainerOptions {
  /// - Throws: `invalidArgument` naming the value that is wrong.
  func validate() throws(WarrenError) {
    func require(_ values: [String], _ what: String, _ remedy: String, _ isValid: (String) -> Bool) throws(WarrenError)
    {
      try values.validateCount(atMost: 256, of: "values of \(what)")
      guard let bad = values.first(where: { !isValid($0) }) else { return }
      throw WarrenError(.invalidArgument, "\(what) \(bad.quoted) is not valid; \(remedy)")
    }
    // These values are written into files such as `/etc/hosts`, so they must not contain spaces or control characters.
    let isWord = { (text: String) in
      (1...255).contains(text.utf8.count) && text.utf8.allSatisfy { $0 > 0x20 && $0 != 0x7f }
    }
    try require(
      sysctls, "sysctl",
      "use KEY=VALUE with a key of a namespace: net.*, fs.mqueue.*, kernel.shm*, kernel.msg* or kernel.sem"
    ) { text in
      let prefixes = ["net.", "fs.mqueue.", "kernel.shm", "kernel.msg", "kernel.sem", "kernel.domainname"]
      let isWellFormed = isWord(text.keyAndValue.key) && !text.keyAndValue.value.isEmpty && !text.hasNUL
      return isWellFormed && prefixes.contains(where: text.hasPrefix)
    }
    try require(extraHosts, "extra host", "use NAME=ADDRESS, or NAME=\(Self.hostGateway) for the node") {
      let isAddress = $0.keyAndValue.value == Self.hostGateway || IPAddressText.isValid($0.keyAndValue.value)
      return isWord($0.keyAndValue.key) && isAddress
    }
    try require(dns, "DNS server", "use an IP address", IPAddressText.isValid)
    try require(dnsSearch + dnsOptions + groups, "DNS setting or group", "use one word", isWord)
    try require(
      securityOptions, "security option", "use seccomp=unconfined, systempaths=unconfined or apparmor=PROFILE"
    ) {
      let isAppArmorProfile = $0.hasPrefix("apparmor=") && isWord($0.keyAndValue.value)
      return isAppArmorProfile || ["seccomp=unconfined", "systempaths=unconfined"].contains($0)
    }
    try require(deviceCgroupRules, "device cgroup rule", "use for example 'c 189:* rmw'") {
      DeviceCgroupRule($0) != nil
    }
    try require(dockerAPIPaths, "Docker API path", "use an absolute path") {
      $0.isCleanAbsolutePath && $0.normalisedPath != "/"
    }
    try require(exposedPorts, "exposed port", "use for example 80/tcp") { ExposedPort($0) != nil }
    try require(unsetEnv, "variable to unset", "use its name") { !$0.isEmpty && !$0.contains("=") && !$0.hasNUL }
    for paths in [livePaths.map(\.source), livePaths.map(\.target)] {
      try require(paths, "live path", "use an absolute path") { $0.isCleanAbsolutePath }
    }
    try require([logTag], "log tag", "use one line of at most 255 bytes") {
      $0.utf8.count <= 255 && $0.utf8.allSatisfy { $0 >= 0x20 && $0 != 0x7f }
    }
    if logDriver == .gelf || !logAddress.isEmpty, logReceiver == nil {
      throw .invalid(
        "the address \(logAddress.quoted) of the log driver gelf is not valid", "only UDP is supported",
        "use udp://HOST:PORT")
    }
    try require(logLabels, "log label", "use the key of a label") { !$0.isEmpty && $0.utf8.count <= 255 }
    if logLabels.count > 32 { throw .outOfRange("\(logLabels.count) labels for the log driver", use: "at most 32") }
    if readsDockerLogs, dockerAPIPaths.isEmpty {
      throw .invalid(
        "docker-logs is not valid", "the service has no Docker API", "mount /var/run/docker.sock, or add --docker-api")
    }
    for hook in preStart + postStart + preStop { try hook.validate() }
    if (postStart + preStop).contains(where: { !$0.image.isEmpty || $0.settings != nil }) {
      throw .invalid("a hook is not valid", "only a step of pre_start has an image and settings", "leave them out")
    }
    if cpuShares != 0, !(2...262_144).contains(cpuShares) {
      throw .outOfRange("CPU shares \(cpuShares)", use: "2 to 262144")
    }
    if !(-1000...1000).contains(oomScoreAdjust) {
      throw .outOfRange("OOM score adjustment \(oomScoreAdjust)", use: "-1000 to 1000")
    }
    if memorySwapBytes < -1 { throw .invalid("the swap limit is not valid", "it is negative", "use -1 for no limit") }
    let isLogTooSmall = logMaxBytes != 0 && logMaxBytes < 1024
    if shmBytes < 0 || isLogTooSmall || !(0...1000).contains(logMaxFiles) {
      throw .outOfRange("a size", use: "1KiB or more for a log, and at most 1000 log files")
    }
  }
}

extension LifecycleHook {
  fileprivate func validate() throws(WarrenError) {
    let what = "a pre_start, post_start or pre_stop hook is not valid"
    if command.first?.isEmpty ?? image.isEmpty { throw .invalid(what, "its command is empty", "name a program") }
    if texts.contains(where: \.hasNUL) { throw .invalid(what, "it contains a NUL byte", "remove that") }
    if !workingDirectory.isEmpty, !workingDirectory.hasPrefix("/") {
      throw .invalid(what, "its working directory is relative", "use an absolute path")
    }
  }
}
