extension ClusterOperation {
  /// What an operation does, and how far it is.
  package enum Work: Hashable, Sendable {
    /// Without a node, the leader chooses one.
    case moveVolume(to: NodeID?, Step = .waiting)
    case drainNode(grace: Duration, Step = .waiting)
    /// Keeps the volume's users stopped while clients read it.
    case exportVolume(Step = .waiting)
    /// Without a disposal, the stack's volumes stay.
    case deleteStack(services: [ServiceID], volumes: ClusterVolume.Disposal?, StackStage = .waiting)
    /// The resources are networks, secrets and configs.
    case pruneStack(services: [ServiceID], resources: [ObjectName], StackStage = .waiting)
    case restoreBackup(RestoreRequest, RestoredPaths = RestoredPaths(), Step = .waiting)
    case failOver(FailoverRequest, Step = .waiting)
    /// The archive and its options stay with the client's call, so the next leader can only undo it.
    case importVolume(Step = .waiting)
    /// The transaction that starts it removes the record, so it only cleans up.
    case deleteVolume
    case undeleteVolume(UndeleteRequest, UndeleteStage = .waiting)
    case drill(Drill, Step = .waiting)
  }

  /// The cases of `Work`, by their numbers on the wire.
  package enum Kind: UInt8, Sendable {
    case moveVolume = 1
    case drainNode, exportVolume, deleteStack, pruneStack, restoreBackup, failOver
    case importVolume, deleteVolume, undeleteVolume, drill
  }

  /// The stages of work that stops tasks and copies data. Other work has some of them, under the same numbers.
  package enum Step: UInt8, Sendable {
    case waiting = 1
    case stopping
    case copying
    /// Its effect is committed and cannot be cancelled.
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

  package struct RestoredPaths: Hashable, Sendable {
    /// Their files are being fetched or replaced. They are undone unless the restore commits.
    package var staged: [DataLocation]
    /// Their replaced files are still to go to the trash.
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
    }
  }

  /// The stage of any kind of work. Setting one that the kind lacks changes nothing.
  package var step: Step {
    get {
      switch work {
      case .moveVolume(_, let step), .drainNode(_, let step), .exportVolume(let step), .importVolume(let step),
        .restoreBackup(_, _, let step), .failOver(_, let step), .drill(_, let step):
        step
      case .deleteStack(_, _, let stage), .pruneStack(_, _, let stage): Step(rawValue: stage.rawValue) ?? .waiting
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
      case .failOver(let request, _): work = .failOver(request, step)
      case .importVolume: work = .importVolume(step)
      case .drill(let drill, _): work = .drill(drill, step)
      case .deleteVolume: break
      case .undeleteVolume(let request, let stage):
        work = .undeleteVolume(request, UndeleteStage(rawValue: step.rawValue) ?? stage)
      }
    }
  }

  package var restore: RestoreRequest? { if case .restoreBackup(let request, _, _) = work { request } else { nil } }
  package var failover: FailoverRequest? { if case .failOver(let request, _) = work { request } else { nil } }
  package var drill: Drill? { if case .drill(let drill, _) = work { drill } else { nil } }

  /// A failover without the primary. Its copies cannot be made again, so they outlast its attempts.
  package var isPromotion: Bool { failover?.isSwitchover == false }

  /// The call that starts it waits for its end, and answers with its result.
  package var isAwaited: Bool { [.importVolume, .deleteVolume, .undeleteVolume].contains(kind) }
}
