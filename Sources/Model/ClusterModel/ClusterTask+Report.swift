extension ClusterTask {
  /// What a worker's report makes of a task.
  package enum AfterReport: Equatable {
    /// It says nothing new, or what was true before what is known.
    case same
    case changed(ClusterTask)
    /// It was to be removed and has ended.
    case removed
  }

  /// - Parameter now: by the managers' clock.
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
  /// With texts as long as a person reads: a registry's whole error page would make the change, and all reports stored
  /// with it, larger than the log takes.
  package var bounded: TaskStatus {
    var status = self
    status.message = message.clipped(toBytes: Self.longestText)
    status.containerID = containerID.clipped(toBytes: Self.longestName)
    status.address = address.clipped(toBytes: Self.longestName)
    status.health?.output = health?.output.clipped(toBytes: ProbeOutcome.longestOutput) ?? ""
    status.lastExit?.reason = lastExit?.reason.clipped(toBytes: Self.longestText) ?? ""
    status.lastExit?.lastLines = Self.bounded(lastExit?.lastLines)
    status.health?.lastLines = Self.bounded(health?.lastLines)
    // Workers tell of none that cannot be, and rollouts wait for as long as a check says.
    if let imageCheck, (try? imageCheck.validate("image")) == nil { status.imageCheck = nil }
    let isDigest =
      imageDigest.utf8.count == 71 && imageDigest.hasPrefix("sha256:")
      && imageDigest.dropFirst(7).allSatisfy(\.isHexDigit)
    if !isDigest { status.imageDigest = "" }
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
  /// Leaves them out when they are more than a version to come may need: a part of them could not be read.
  fileprivate mutating func bound() {
    if bytes.count > TaskStatus.longestText { bytes = [] }
  }
}
