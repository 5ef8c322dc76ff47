import ClusterModel
import WarrenProto

extension DataKey {
  /// Returns nil if the key's kind is unknown to this version of Warren.
  init?(wire: Warren_V1_DataKey) {
    guard let kind = UInt8(exactly: wire.kind.rawValue).flatMap(Kind.init) else { return nil }
    self.init(kind, scope: wire.scope, slot: Int(wire.slot), name: wire.name)
  }

  var wire: Warren_V1_DataKey {
    .with {
      $0.kind = Warren_V1_DataKey.Kind(kind)
      $0.scope = scope
      $0.slot = UInt32(clamping: slot)
      $0.name = name
    }
  }
}

extension KeyNote {
  init?(wire: Warren_V1_KeyNote) {
    guard let key = DataKey(wire: wire.key) else { return nil }
    self.init(key, counter: Timestamp(wire: wire.counter), user: ClusterVolume.User(wire: wire.user))
    subpath = wire.subpath
  }

  var wire: Warren_V1_KeyNote {
    .with {
      $0.key = key.wire
      $0.counter = counter.wire
      $0.user = user.wire
      $0.subpath = subpath
    }
  }
}

extension ClusterVolume.User {
  init(wire: Warren_V1_VolumeUser) { self.init(service: wire.serviceName, stack: wire.stack, slot: Int(wire.slot)) }

  var wire: Warren_V1_VolumeUser {
    .with {
      $0.serviceName = service
      $0.stack = stack
      $0.slot = UInt32(clamping: slot)
    }
  }
}

extension [DataKey: Timestamp] {
  init(wire: Warren_V1_PathKeys) {
    self = [:]
    for entry in wire.entries {
      if let key = DataKey(wire: entry.key) { self[key] = Timestamp(wire: entry.counter) }
    }
  }

  var wire: Warren_V1_PathKeys {
    var message = Warren_V1_PathKeys()
    message.entries = sorted(on: \.key).map { key, counter in
      .with {
        $0.key = key.wire
        $0.counter = counter.wire
      }
    }
    return message
  }
}

extension DataRecovery {
  init(wire: Warren_V1_DataRecovery) {
    self.init(since: Timestamp(wire: wire.since))
    awaited = Set(wire.awaitedNodes.map { NodeID($0) })
    answered = Set(wire.answeredNodes.map { NodeID($0) })
    chosen = Set(wire.chosen.compactMap(DataKey.init(wire:)))
  }

  var wire: Warren_V1_DataRecovery {
    .with {
      $0.since = since.wire
      $0.awaitedNodes = awaited.sorted().map(\.rawValue)
      $0.answeredNodes = answered.sorted().map(\.rawValue)
      $0.chosen = chosen.sorted().map(\.wire)
    }
  }
}
