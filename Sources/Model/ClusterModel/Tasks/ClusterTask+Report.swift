extension ClusterTask {
  /// The effect of a worker's report on a task.
  package enum AfterReport: Equatable {
    /// The report has nothing new, or is older than the stored status.
    case same
    case changed(ClusterTask)
    /// The task was marked for removal and has now ended, so its record is deleted.
    case removed
  }

  /// - Parameter now: the time by the managers' clock.
  package func after(report: TaskStatus, at now: Timestamp) -> AfterReport {
    let next = report.bounded
    if status == next || !status.mayBeFollowed(by: next) { return .same }
    if desiredState == .remove, next.state.isTerminal { return .removed }
    var task = self
    let runsOn = status.state == .running && status.attempt == next.attempt
    if !runsOn { task.runningSince = next.state == .running ? now : nil }
    task.crashes = crashes(after: next, at: now)
    task.status = next
    return .changed(task)
  }
}

extension TaskStatus {
  /// The status with its strings and lists truncated. Reports are stored in batches, so one long message, such as a
  /// registry's error page, could otherwise push the whole batch over the size limit of a Raft entry.
  package var bounded: TaskStatus {
    var status = self
    status.message = message.clipped(toBytes: Self.longestText)
    status.containerID = containerID.clipped(toBytes: Self.longestName)
    status.address = address.clipped(toBytes: Self.longestName)
    status.health?.output = health?.output.clipped(toBytes: ProbeOutcome.longestOutput) ?? ""
    status.lastExit?.reason = lastExit?.reason.clipped(toBytes: Self.longestText) ?? ""
    status.lastExit?.lastLines = Self.bounded(lastExit?.lastLines)
    status.health?.lastLines = Self.bounded(health?.lastLines)
    // A correct worker never reports an invalid health check. Drop such a check, because its timings would decide how
    // long a rollout waits.
    if let imageCheck, (try? imageCheck.validate("image")) == nil { status.imageCheck = nil }
    let isDigest =
      imageDigest.utf8.count == 71 && imageDigest.hasPrefix("sha256:")
      && imageDigest.dropFirst(7).allSatisfy(\.isHexDigit)
    if !isDigest {
      status.imageDigest = ""
      status.isImageLoaded = false
    }
    status.anonymousVolumes = anonymousVolumes.prefix(ContainerSpec.mostAnonymousVolumes).filter {
      $0.utf8.count <= Self.longestText
    }
    status.exposedPorts = exposedPorts.prefix(ExposedPort.mostOfImage).filter { ExposedPort($0) != nil }
    status.nextImage?.failure = nextImage?.failure.clipped(toBytes: Self.longestText) ?? ""
    if let request = nextImage?.request, (request.reference + request.digest).utf8.count > Self.longestText {
      status.nextImage = nil
    }
    status.postStartFailure = postStartFailure.clipped(toBytes: Self.longestText)
    status.warnings = warnings.prefix(Self.mostWarnings).map { $0.clipped(toBytes: Self.longestName) }
    status.unknown.bound()
    status.lastExit?.unknown.bound()
    status.health?.unknown.bound()
    status.imageCheck?.unknown.bound()
    return status
  }

  private static func bounded(_ lines: [String]?) -> [String] {
    (lines ?? []).suffix(ExitStatus.mostLastLines).map { $0.clipped(toBytes: ExitStatus.longestLastLine) }
  }

  fileprivate static let longestText = 4096
  fileprivate static let longestName = 256
}

extension UnknownFields {
  /// Drops the unknown fields if they are larger than any future version could need. They are dropped whole, because
  /// truncated bytes could not be decoded.
  fileprivate mutating func bound() {
    if bytes.count > TaskStatus.longestText { bytes = [] }
  }
}
