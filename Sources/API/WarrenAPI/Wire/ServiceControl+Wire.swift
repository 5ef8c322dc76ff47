import ClusterModel
package import WarrenProto

extension ServiceControl {
  package init(wire: Warren_V1_ServiceControl) {
    self.init()
    isStopped = wire.stopped
    generation = wire.generation
    if wire.hasGrace { grace = Duration(wire: wire.grace) }
    kills = wire.kill
    signal = wire.signal
    awaitsUpdates = wire.afterUpdates
  }

  var wire: Warren_V1_ServiceControl {
    .with {
      $0.stopped = isStopped
      $0.generation = generation
      if let grace { $0.grace = grace.wire }
      $0.kill = kills
      $0.signal = signal
      $0.afterUpdates = awaitsUpdates
    }
  }
}
