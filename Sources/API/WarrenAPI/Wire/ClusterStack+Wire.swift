package import ClusterModel
import FoundationEssentials
package import WarrenProto

extension ClusterStack {
  package init(wire: Warren_V1_Stack) throws(WarrenError) {
    self.init(name: wire.name)
    meta = Meta(wire: wire.meta)
    members = try wire.members.map(ObjectName.init(wire:))
    borrowed = try wire.borrowed.map(ObjectName.init(wire:))
    deploys = wire.deploys
    failedDeploys = wire.failedDeploys
    disowned = try wire.disowned.map(ObjectName.init(wire:))
    deleting = wire.deleting
    prunedImages = wire.prunedImages
    sealedFiles = Array(wire.sealedFiles)
    filesDeploy = wire.filesDeploy
    imageChecks = wire.imageChecks.map(ImageCheck.init(wire:))
    downServices = wire.downServices.map(DownService.init(wire:))
    downDeploy = wire.downDeploy
    isProject = wire.project
    machines = wire.machines
    if wire.hasSource { source = StackSource(wire: wire.source) }
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_Stack {
    .with {
      $0.name = name
      $0.meta = meta.wire
      $0.members = members.map(\.wire)
      $0.borrowed = borrowed.map(\.wire)
      $0.deploys = deploys
      $0.failedDeploys = failedDeploys
      $0.disowned = disowned.map(\.wire)
      $0.deleting = deleting
      $0.prunedImages = prunedImages
      $0.sealedFiles = Data(sealedFiles)
      $0.filesDeploy = filesDeploy
      $0.imageChecks = imageChecks.map(\.wire)
      $0.downServices = downServices.map(\.wire)
      $0.downDeploy = downDeploy
      $0.project = isProject
      $0.machines = machines
      if let source { $0.source = source.wire }
      $0.restore(unknown)
    }
  }
}

extension DownService {
  package init(wire: Warren_V1_DownService) {
    self.init(
      name: wire.name, since: Timestamp(wire: wire.since), virtualIP: IPv4Address(wire.virtualIp), image: wire.image,
      digest: wire.digest.isEmpty ? nil : wire.digest)
  }

  package var wire: Warren_V1_DownService {
    .with {
      $0.name = name
      $0.since = since.wire
      $0.virtualIp = virtualIP?.description ?? ""
      $0.image = image
      $0.digest = digest ?? ""
    }
  }
}

extension StackDeploy {
  package init(wire: Warren_V1_StackDeploy) throws(WarrenError) {
    self.init(stack: wire.stack, number: wire.number)
    meta = Meta(wire: wire.meta)
    previous = wire.previous == 0 ? nil : wire.previous
    restores = wire.restores == 0 ? nil : wire.restores
    isAdopted = wire.adopted
    caller = wire.caller
    commit = wire.commit
    changes = try wire.changes.map(ObjectName.init(wire:))
    images = wire.images
    digests = wire.digests
    previousDigests = wire.previousDigests
    services = try wire.services.map(ServiceSpec.init(wire:))
    networks = wire.networks.map(ClusterNetwork.init(wire:))
    secrets = try wire.secrets.map(ClusterSecret.init(wire:))
    volumes = wire.volumes
    if wire.hasCheckpoint { checkpoint = DataCheckpoint(wire: wire.checkpoint) }
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_StackDeploy {
    .with {
      $0.stack = stack
      $0.number = number
      $0.meta = meta.wire
      $0.previous = previous ?? 0
      $0.restores = restores ?? 0
      $0.adopted = isAdopted
      $0.caller = caller
      $0.commit = commit
      $0.changes = changes.map(\.wire)
      $0.images = images
      $0.digests = digests
      $0.previousDigests = previousDigests
      $0.services = services.map(\.wire)
      $0.networks = networks.map(\.wire)
      $0.secrets = secrets.map(\.wire)
      $0.volumes = volumes
      if let checkpoint { $0.checkpoint = checkpoint.wire }
      $0.restore(unknown)
    }
  }
}

extension DataCheckpoint {
  package init(wire: Warren_V1_DataCheckpoint) {
    let copies = wire.copies.map(DataLocation.init(wire:))
    self.init(at: Timestamp(wire: wire.takenAt), copies: copies, uncovered: wire.uncovered)
  }

  package var wire: Warren_V1_DataCheckpoint {
    .with {
      $0.takenAt = takenAt.wire
      $0.copies = copies.map(\.wire)
      $0.uncovered = uncovered
    }
  }
}

extension Warren_V1_ServiceEffect {
  package init(old: ClusterService?, new: ClusterService) {
    self =
      switch old {
      case nil: .created
      case let old? where old.revision != new.revision: .replaced
      case let old? where old.spec != new.spec: .updated
      case let old?: old.control.isStopped && !new.control.isStopped ? .started : .unchanged
      }
  }
}
