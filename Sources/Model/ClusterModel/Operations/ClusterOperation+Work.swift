extension ClusterOperation {
  /// The work that an operation does, with its parameters and its current stage.
  package enum Work: Hashable, Sendable {
    /// If `to` is nil, the leader chooses the node.
    case moveVolume(to: NodeID?, Step = .waiting)
    case drainNode(grace: Duration, Step = .waiting)
    /// Keeps the volume's services stopped while clients read the volume.
    case exportVolume(Step = .waiting)
    /// If `volumes` is nil, the stack's volumes are kept.
    case deleteStack(services: [ServiceID], volumes: ClusterVolume.Disposal?, StackStage = .waiting)
    /// Deletes objects that are no longer in the stack. `resources` lists its networks, secrets and configs to delete.
    case pruneStack(services: [ServiceID], resources: [ObjectName], StackStage = .waiting)
    case restoreBackup(RestoreRequest, RestoredPaths = RestoredPaths(), Step = .waiting)
    case failOver(FailoverRequest, FailoverStage = .waiting)
    /// A new leader can undo an import but not finish it, because the archive and options came with the client's RPC.
    case importVolume(Step = .waiting)
    /// The volume's record is removed when the operation starts, so only its directory remains to be deleted.
    case deleteVolume
    case undeleteVolume(UndeleteRequest, UndeleteStage = .waiting)
    case drill(Drill, Step = .waiting)
    case updateStack(StackUpdate, Step = .waiting)
  }

  /// The cases of `Work` without their payloads. The raw values are the numbers used on the wire.
  package enum Kind: UInt8, Sendable {
    case moveVolume = 1
    case drainNode, exportVolume, deleteStack, pruneStack, restoreBackup, failOver
    case importVolume, deleteVolume, undeleteVolume, drill, updateStack
  }

  /// The generic stages of an operation. `StackStage`, `UndeleteStage` and `FailoverStage` convert to and from these.
  package enum Step: UInt8, Sendable {
    case waiting = 1
    case stopping
    case copying
    /// The operation's effect is committed, so it can no longer be cancelled.
    case cleaningUp
  }

  package enum StackStage: UInt8, Sendable {
    case waiting = 1
    case stopping
    case cleaningUp = 4
  }

  package enum UndeleteStage: UInt8, Sendable {
    case waiting = 1
    case cleaningUp = 4
  }

  /// The stages of a failover. A planned failover has the same stages as a volume move. If the primary is unreachable,
  /// the failover waits for the primary's lease to expire, and then promotes the standby.
  package enum FailoverStage: UInt8, Sendable {
    case waiting = 1
    case stopping, copying, cleaningUp
    /// The primary is fenced, and the standby's node may already have turned its copy into volumes. This stage is
    /// stored as `Step.copying`.
    case promoting

    package init(_ step: Step, of request: FailoverRequest) {
      self = step == .copying && !request.isSwitchover ? .promoting : Self(rawValue: step.rawValue) ?? .waiting
    }
  }

  package struct RestoredPaths: Hashable, Sendable {
    /// The paths whose files are being fetched or replaced. These changes are undone unless the restore commits.
    package var staged: [DataLocation]
    /// The paths whose files have been replaced, and whose old files still have to be moved to the trash.
    package var switched: [DataLocation]

    package init(staged: [DataLocation] = [], switched: [DataLocation] = []) {
      self.staged = staged
      self.switched = switched
    }
  }

  package var kind: Kind {
    switch work {
    case .moveVolume: .moveVolume
    case .drainNode: .drainNode
    case .exportVolume: .exportVolume
    case .deleteStack: .deleteStack
    case .pruneStack: .pruneStack
    case .restoreBackup: .restoreBackup
    case .failOver: .failOver
    case .importVolume: .importVolume
    case .deleteVolume: .deleteVolume
    case .undeleteVolume: .undeleteVolume
    case .drill: .drill
    case .updateStack: .updateStack
    }
  }

  /// The current stage as a generic `Step`. The setter ignores a step that the operation's kind does not have.
  package var step: Step {
    get {
      switch work {
      case .moveVolume(_, let step), .drainNode(_, let step), .exportVolume(let step), .importVolume(let step),
        .restoreBackup(_, _, let step), .drill(_, let step), .updateStack(_, let step):
        step
      case .deleteStack(_, _, let stage), .pruneStack(_, _, let stage): Step(rawValue: stage.rawValue) ?? .waiting
      case .failOver(_, let stage): Step(rawValue: stage.rawValue) ?? .copying
      case .deleteVolume: .cleaningUp
      case .undeleteVolume(_, let stage): Step(rawValue: stage.rawValue) ?? .waiting
      }
    }
    set(step) {
      switch work {
      case .moveVolume(let node, _): work = .moveVolume(to: node, step)
      case .drainNode(let grace, _): work = .drainNode(grace: grace, step)
      case .exportVolume: work = .exportVolume(step)
      case .deleteStack(let services, let volumes, let stage):
        work = .deleteStack(services: services, volumes: volumes, StackStage(rawValue: step.rawValue) ?? stage)
      case .pruneStack(let services, let resources, let stage):
        work = .pruneStack(services: services, resources: resources, StackStage(rawValue: step.rawValue) ?? stage)
      case .restoreBackup(let request, let paths, _): work = .restoreBackup(request, paths, step)
      case .failOver(let request, _): work = .failOver(request, FailoverStage(step, of: request))
      case .importVolume: work = .importVolume(step)
      case .drill(let drill, _): work = .drill(drill, step)
      case .updateStack(let update, _): work = .updateStack(update, step)
      case .deleteVolume: break
      case .undeleteVolume(let request, let stage):
        work = .undeleteVolume(request, UndeleteStage(rawValue: step.rawValue) ?? stage)
      }
    }
  }

  package var restore: RestoreRequest? { if case .restoreBackup(let request, _, _) = work { request } else { nil } }
  package var failover: FailoverRequest? { if case .failOver(let request, _) = work { request } else { nil } }
  package var failoverStage: FailoverStage? { if case .failOver(_, let stage) = work { stage } else { nil } }
  package var drill: Drill? { if case .drill(let drill, _) = work { drill } else { nil } }

  /// The parameters of an `updateStack` operation. For other kinds of operation it is nil, and setting it does nothing.
  package var update: StackUpdate? {
    get { if case .updateStack(let update, _) = work { update } else { nil } }
    set { if let newValue, kind == .updateStack { work = .updateStack(newValue, step) } }
  }
  /// Whether this is a failover from an unreachable primary. A retry of such a failover keeps the directories in
  /// `copies`, because the data cannot be copied from the primary again.
  package var isPromotion: Bool { failover?.isSwitchover == false }

  /// Whether the RPC that starts the operation waits for its end, and returns its result.
  package var isAwaited: Bool { [.importVolume, .deleteVolume, .undeleteVolume].contains(kind) }
}
