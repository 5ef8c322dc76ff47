package import ClusterModel
import SwiftProtobuf
package import WarrenProto

extension DiskItem {
  package init(wire: Warren_V1_DiskItem) {
    let kind = UInt8(exactly: wire.kind.rawValue).flatMap(Kind.init)
    self.init(kind ?? .other, name: wire.name, id: wire.id)
    disk = wire.disk
    path = wire.path
    bytes = wire.bytes
    files = wire.files
    isPartial = wire.partial
    isUnused = wire.unused
  }

  package var wire: Warren_V1_DiskItem {
    .with {
      $0.kind = Warren_V1_DiskItemKind(rawValue: Int(kind.rawValue)) ?? .other
      $0.name = name
      $0.id = id
      $0.disk = disk
      $0.path = path
      $0.bytes = bytes
      $0.files = files
      $0.partial = isPartial
      $0.unused = isUnused
    }
  }
}

extension NodeDisk {
  init(wire: Warren_V1_NodeDisk) {
    self.init(directory: wire.directory)
    totalBytes = wire.totalBytes
    freeBytes = wire.freeBytes
    totalInodes = wire.totalInodes
    freeInodes = wire.freeInodes
    services = wire.services
  }

  var wire: Warren_V1_NodeDisk {
    .with {
      $0.directory = directory
      $0.totalBytes = totalBytes
      $0.freeBytes = freeBytes
      $0.totalInodes = totalInodes
      $0.freeInodes = freeInodes
      $0.services = services
    }
  }
}

extension DiskFault {
  init(wire: Warren_V1_DiskFault) {
    self.init(UInt8(exactly: wire.state.rawValue).flatMap(State.init) ?? .low, directory: wire.directory)
    isOwn = wire.own
    fileSystem = wire.fileSystem
    lacksInodes = wire.lacksInodes
    daysUntilFull = Int(wire.daysUntilFull)
    if wire.hasRanOutAt { ranOutAt = Timestamp(wire: wire.ranOutAt) }
    services = wire.services
    paths = wire.paths
  }

  var wire: Warren_V1_DiskFault {
    .with {
      $0.state = Warren_V1_DiskFaultState(rawValue: Int(state.rawValue)) ?? .low
      $0.directory = directory
      $0.own = isOwn
      $0.fileSystem = fileSystem
      $0.lacksInodes = lacksInodes
      $0.daysUntilFull = UInt32(clamping: daysUntilFull)
      if let ranOutAt { $0.ranOutAt = ranOutAt.wire }
      $0.services = services
      $0.paths = paths
    }
  }
}

extension DiskReport {
  package init(wire: Warren_V1_DiskReport) {
    self.init()
    disks = wire.disks.map(NodeDisk.init(wire:))
    items = wire.items.map(DiskItem.init(wire:))
    notes = wire.notes
  }

  package func wire(on node: NodeID) -> Warren_V1_DiskReport {
    .with {
      $0.nodeID = node.rawValue
      $0.disks = disks.map(\.wire)
      $0.items = items.map(\.wire)
      $0.notes = notes
    }
  }
}

extension DiskQuery {
  package init(wire: Warren_V1_MeasureDisksRequest) {
    let timeLimit = wire.hasTimeLimit ? Duration(wire: wire.timeLimit) : Self.defaultTimeLimit
    self.init(timeLimit: timeLimit, containersOnly: wire.containersOnly)
    disksOnly = wire.disksOnly
  }

  package var wire: Warren_V1_MeasureDisksRequest {
    .with {
      $0.timeLimit = timeLimit.wire
      $0.containersOnly = containersOnly
      $0.disksOnly = disksOnly
    }
  }
}
