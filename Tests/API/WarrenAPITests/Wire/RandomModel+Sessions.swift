import ClusterModel

/// Values that travel between a manager and a worker, and are not stored.
extension RandomModel {
  mutating func statusUpdate() -> TaskStatusUpdate { TaskStatusUpdate(taskID: TaskID(text()), status: status()) }
  mutating func registryLogin() -> RegistryLogin { RegistryLogin(username: text(), password: text()) }
  mutating func logQuery() -> LogQuery {
    LogQuery(follow: bool(), tail: pick([nil, 0, 9]), since: pick([nil, time()]), until: pick([nil, time()]))
  }
  mutating func logLine() -> LogLine { LogLine(at: time(), stream: pick([.stdout, .stderr]), bytes: bytes()) }

  mutating func managerAddress() -> ManagerAddress {
    ManagerAddress(node: NodeID(text()), address: text(), weight: count())
  }

  mutating func catalogRecord() -> CatalogRecord {
    switch int(0...3) {
    case 0: .node(node())
    case 1: .network(network())
    case 2: .service(service())
    default: .task(task())
    }
  }

  mutating func execCommand() -> ExecCommand {
    var value = ExecCommand(arguments: texts())
    value.env = texts()
    value.workingDirectory = text()
    value.user = text()
    value.tty = bool()
    value.isDetached = bool()
    value.port = optional { _ in 5432 }
    value.size = optional { TerminalSize(columns: UInt32($0.count()), rows: UInt32($0.count())) }
    return value
  }

  mutating func pullProgress() -> PullProgress {
    var value = PullProgress(message: text(), doneBytes: Int64(count()), totalBytes: Int64(count()))
    value.isRetry = bool()
    if bool() {
      value.image = NodeImage(reference: text(), digest: text(), sizeBytes: Int64(count()), createdAt: time())
      value.image?.inUse = bool()
      value.image?.isSpare = bool()
    }
    return value
  }

  mutating func usage() -> ResourceUsage {
    var value = ResourceUsage()
    if bool() { value.owner = .init(task: "t1", container: text(), service: text(), stack: text(), slot: count()) }
    value.at = time()
    value.cpuSeconds = pick([0, 0.25, 1e9])
    value.memoryBytes = Int64(count())
    value.cacheBytes = Int64(count())
    value.memoryLimitBytes = Int64(count())
    value.networkReceivedBytes = Int64(count())
    value.networkSentBytes = Int64(count())
    value.diskReadBytes = Int64(count())
    value.diskWrittenBytes = Int64(count())
    value.processes = count()
    return value
  }
}
