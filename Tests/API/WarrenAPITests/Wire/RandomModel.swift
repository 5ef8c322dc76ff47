import ClusterModel
import TestKit

/// Random model values, the same for the same seed.
struct RandomModel {
  private var generator: SeededGenerator

  init(seed: UInt64) { generator = SeededGenerator(seed: seed) }

  mutating func int(_ range: ClosedRange<Int>) -> Int { Int.random(in: range, using: &generator) }
  mutating func bool() -> Bool { Bool.random(using: &generator) }
  mutating func pick<T>(_ values: [T]) -> T { values[int(0...values.count - 1)] }
  mutating func text() -> String {
    String((0..<int(0...8)).map { _ in pick(["a", "Z", "0", "-", "ü", "日", "\u{0}", "\n"]) })
  }
  mutating func texts() -> [String] { (0..<int(0...3)).map { _ in text() } }
  mutating func labels() -> [String: String] {
    Dictionary((0..<int(0...3)).map { _ in (text(), text()) }, uniquingKeysWith: { first, _ in first })
  }
  mutating func time() -> Timestamp {
    pick([
      .epoch, Timestamp(nanosecondsSinceEpoch: -1),
      Timestamp(nanosecondsSinceEpoch: Int64.random(in: .min ... .max, using: &generator)),
    ])
  }
  mutating func duration() -> Duration {
    pick([.zero, .nanoseconds(1), .milliseconds(-1500), .nanoseconds(Int64(int(0...Int(UInt32.max))) * 1000)])
  }
  mutating func uint64() -> UInt64 { pick([0, 1, .max, UInt64.random(in: 0 ... .max, using: &generator)]) }
  mutating func count() -> Int { pick([0, 1, int(0...Int(UInt32.max))]) }
  mutating func port() -> UInt16 { UInt16(int(0...65535)) }
  mutating func bytes() -> [UInt8] { Array(text().utf8) }
  mutating func list<T>(_ make: (inout Self) -> T) -> [T] { (0..<int(0...2)).map { _ in make(&self) } }
  mutating func optional<T>(_ make: (inout Self) -> T) -> T? { bool() ? make(&self) : nil }

  /// Fields with numbers no message of ours has: 1000 (varint) and 1001 (bytes).
  mutating func unknown() -> UnknownFields {
    bool()
      ? UnknownFields() : UnknownFields([0xC0, 0x3E, UInt8(int(0...127)), 0xCA, 0x3E, 0x02, 0x68, UInt8(int(0...255))])
  }

  mutating func meta() -> Meta { Meta(version: uint64(), createdAt: time(), updatedAt: time()) }
  mutating func resources() -> Resources {
    Resources(nanoCPUs: Int64(count()), memoryBytes: pick([0, -1, .max, Int64(count())]))
  }
}

extension RandomModel {
  mutating func container() -> ContainerSpec {
    var value = ContainerSpec(image: text())
    value.entrypoint = pick([nil, [], ["sh", "-c", text()]])
    value.args = texts()
    (value.secrets, value.secretEnv, value.configs) = (secretReferences(), secretReferences(), secretReferences())
    value.env = texts()
    value.user = text()
    value.workingDirectory = text()
    value.hostname = text()
    value.labels = labels()
    value.mounts = list { $0.mount() }
    value.readOnly = bool()
    value.capAdd = texts()
    value.capDrop = texts()
    value.devices = texts()
    value.initProcess = bool()
    value.stopSignal = text()
    value.stopGrace = duration()
    value.ulimits = (0..<int(0...2)).map { _ in Ulimit(name: text(), soft: uint64(), hard: uint64()) }
    value.allowNewPrivileges = bool()
    if bool() { value.options = containerOptions() }
    value.unknown = unknown()
    return value
  }

  mutating func containerOptions() -> ContainerOptions {
    var value = ContainerOptions()
    value.isPrivileged = bool()
    value.sysctls = texts()
    value.extraHosts = texts()
    value.dns = texts()
    value.dnsSearch = texts()
    value.dnsOptions = texts()
    value.groups = texts()
    value.shmBytes = Int64(count())
    value.hasTTY = bool()
    value.keepsStdinOpen = bool()
    value.sharesHostPID = bool()
    value.sharesHostIPC = bool()
    value.securityOptions = texts()
    value.deviceCgroupRules = texts()
    value.pullPolicy = pick(ContainerOptions.PullPolicy.allCases)
    value.logMaxBytes = Int64(count())
    value.logMaxFiles = count()
    value.logDriver = pick([nil, .local, .journald, .gelf])
    value.logAddress = text()
    value.logLabels = texts()
    value.logTag = text()
    value.readsDockerLogs = bool()
    value.dockerAPIPaths = texts()
    value.livePaths = [LivePath(nodeID: NodeID(text()), source: text(), target: text(), copyTargets: texts())]
    value.livePaths[0].inode = UInt64(count())
    value.keepsFiles = bool()
    value.unsetEnv = texts()
    value.cpuShares = count()
    value.memorySwapBytes = Int64(count()) - 1
    value.oomScoreAdjust = int(-1000...1000)
    value.preStart = list { $0.hook() }
    value.postStart = list { $0.hook() }
    value.preStop = list { $0.hook() }
    value.exposedPorts = texts()
    value.unknown = unknown()
    return value
  }

  mutating func healthCheck() -> HealthCheck {
    let probes: [HealthCheck.Probe] = [
      .exec(texts()), .http(port: port(), path: text()), .tcp(port: port()), .grpc(port: port(), service: text()),
    ]
    var value = HealthCheck(pick(probes))
    value.interval = duration()
    value.timeout = duration()
    // Zero on the wire means the default, and validation refuses it in the model.
    value.retries = int(1...1000)
    value.startPeriod = duration()
    value.startInterval = duration()
    value.waitsForFirstSuccess = bool()
    value.unknown = unknown()
    return value
  }

  mutating func taskSpec() -> TaskSpec {
    var value = TaskSpec(container: container())
    value.limits = resources()
    value.reservations = resources()
    value.restart.condition = pick([.any, .onFailure, .none])
    value.restart.delay = duration()
    value.restart.maxAttempts = count()
    value.restart.isUnstated = bool()
    value.restart.window = duration()
    value.restart.unknown = unknown()
    value.placement.constraints = texts()
    value.placement.maxPerNode = count()
    value.placement.spread = texts()
    value.placement.unknown = unknown()
    value.network = pick([.bridge, .host, .none])
    value.networks = list { $0.attachment() }
    value.networkAliases = texts()
    value.networkOf = text()
    value.isRoundRobin = bool()
    value.ports = list { $0.publishedPort() }
    value.readiness = optional { $0.healthCheck() }
    value.liveness = optional { $0.healthCheck() }
    value.ignoresImageHealth = bool()
    value.imageCheckTimings = optional { $0.healthTimings() }
    value.pin = bool()
    value.pidsLimit = count()
    value.unknown = unknown()
    return value
  }

  mutating func service() -> ClusterService {
    var spec = ServiceSpec(name: text(), mode: pick([.global, .replicated(replicas: count())]), task: taskSpec())
    spec.labels = labels()
    spec.update = updatePolicy()
    spec.rollback = updatePolicy()
    spec.startsAfter = texts()
    spec.uncopiedTargets = texts()
    spec.restartsWith = texts()
    spec.startsAfterOptional = texts()
    spec.startsAfterCompletion = texts()
    spec.startsAfterStart = texts()
    spec.schedule = optional { $0.schedule() }
    spec.https = list { $0.httpsName() }
    spec.http = list { $0.httpsName() }
    spec.usesGRPC = bool()
    spec.isDisposable = bool()
    spec.imageUpdates = optional { $0.imageUpdatePolicy() }
    spec.backups[text()] = optional { $0.backupPolicy() }
    spec.standbys[text()] = optional { $0.standbyPolicy() }
    spec.defaultStandby = optional { $0.standbyPolicy() }
    spec.declinedStandbys = Set(texts())
    spec.unknown = unknown()
    var value = ClusterService(id: ServiceID(text()), spec: spec)
    value.meta = meta()
    value.revision = uint64()
    value.deleting = bool()
    value.waitsToStart = bool()
    value.control = control()
    value.appliedControl = control()
    value.scheduleState = scheduleState()
    value.portNode = optional { _ in NodeID("n1") }
    value.spareImageNode = optional { _ in NodeID("n2") }
    value.isScript = bool()
    value.guardsPrivateNames = bool()
    value.pulledDigest = text()
    for _ in 0..<int(0...2) { value.imageDigests[uint64()] = text() }
    for _ in 0..<int(0...2) { value.pins[count()] = NodeID(text()) }
    value.unpreparedRevisions = Set(list { $0.uint64() })
    value.projectLabels = labels()
    value.awaitedJobs = list { AwaitedJob(revision: $0.uint64(), job: $0.text(), jobRevision: $0.uint64()) }
    value.virtualIP = optional { $0.address() }
    value.revisions = (0..<int(0...2)).map { _ in
      var revision = ServiceRevision(number: uint64(), task: taskSpec(), madeAt: time())
      revision.unknown = unknown()
      return revision
    }
    if bool() { value.rollout = rollout() }
    value.unknown = unknown()
    return value
  }

  mutating func updatePolicy() -> UpdatePolicy {
    var value = UpdatePolicy()
    value.parallelism = pick([.slots(count()), .percent(count())])
    value.delay = duration()
    value.order = pick([nil, .startFirst, .stopFirst])
    value.monitor = duration()
    value.failureAction = pick([.pause, .rollback, .proceed])
    value.maxFailureRatio = pick([0, 0.25, 1])
    value.strategy = strategy()
    value.unknown = unknown()
    return value
  }

  mutating func strategy() -> UpdatePolicy.Strategy {
    pick([.rolling, .blueGreen(keep: duration()), .canary(weights: [count(), count()])])
  }

  mutating func rollout() -> Rollout {
    var value = Rollout(pick([.update, .rollback]), from: uint64(), to: uint64(), at: time())
    value.state = pick([.running, .paused, .completed, .staged, .promoted])
    value.strategy = strategy()
    value.promotions = count()
    value.isPausedByFailure = bool()
    value.isRolledBackByFailure = bool()
    value.isRebalance = bool()
    value.isAutomatic = bool()
    value.patience = pick([.zero, .seconds(180)])
    value.promotedAt = pick([nil, time()])
    value.lastLines = texts()
    value.endedAt = pick([nil, time()])
    value.message = text()
    value.failures = count()
    value.failedTasks = texts().map { TaskID($0) }
    value.unknown = unknown()
    return value
  }

  mutating func status() -> TaskStatus {
    var value = TaskStatus(state: pick(TaskState.allCases), attempt: count(), message: text(), since: time())
    value.containerID = text()
    value.pid = count()
    value.address = text()
    value.lastExit = bool() ? nil : ExitStatus(code: pick([0, -1, .max]), reason: text(), at: time())
    value.lastExit?.cause = pick(ExitStatus.Cause.allCases)
    value.lastExit?.lastLines = texts()
    value.isStandby = bool()
    value.nextAttemptAt = bool() ? nil : time()
    value.health = optional { $0.health() }
    value.imageCheck = optional { $0.healthCheck() }
    value.imageDigest = text()
    value.isImageLoaded = !value.imageDigest.isEmpty && bool()
    value.hasMountedVolumes = bool()
    value.anonymousVolumes = texts()
    value.exposedPorts = texts()
    value.nextImage = optional { ImageFetch($0.imageRequest(), failure: $0.text()) }
    value.isPostStartDone = bool()
    value.postStartFailure = text()
    value.warnings = texts()
    value.startedAt = optional { $0.time() }
    value.memoryKills = optional { MemoryKills(attempt: $0.count(), count: $0.count(), lastAt: $0.time()) }
    value.isStopped = bool()
    value.controlGeneration = uint64()
    value.unknown = unknown()
    return value
  }

  mutating func health() -> TaskHealth {
    var value = TaskHealth(state: pick([.starting, .healthy, .unhealthy]), isReady: bool(), output: text())
    value.lastLines = texts()
    value.unknown = unknown()
    return value
  }

  mutating func task() -> ClusterTask {
    var value = ClusterTask(
      id: TaskID(text()), serviceID: ServiceID(text()), serviceName: text(), slot: count(), revision: uint64(),
      spec: taskSpec())
    value.meta = meta()
    value.nodeID = pick([nil, "n1"])
    value.desiredState = pick([.running, .shutdown, .remove])
    value.status = status()
    value.provenAt = pick([nil, time()])
    value.isStandby = bool()
    value.retiredAt = pick([nil, time()])
    value.supersededBy = uint64()
    value.hasFailedOnNode = bool()
    value.runningSince = optional { $0.time() }
    value.crashes = optional { $0.crashStreak() }
    value.imageDigest = text()
    value.rollbackImage = text()
    value.startsAfter = texts()
    value.startsAfterHealthy = texts()
    value.isScript = bool()
    value.address = optional { $0.address() }
    value.volumes = list { $0.volumeBinding() }
    value.paths = list { $0.volumeBinding() }
    value.awaitsVerification = bool()
    value.volumeNote = text()
    value.dataFindings = [finding()]
    value.expandedHostname = text()
    value.lingers = bool()
    value.run = optional { $0.run() }
    value.control = control()
    value.nextImage = optional { $0.imageRequest() }
    value.leavesFiles = bool()
    value.inheritsFilesOf = optional { _ in TaskID("t1") }
    value.unknown = unknown()
    return value
  }

  mutating func request() -> RequestRecord {
    var value = RequestRecord(id: Identifier(text()), method: text(), objectID: text())
    value.previousReplicas = optional { $0.count() }
    value.meta = meta()
    value.unknown = unknown()
    return value
  }
}
