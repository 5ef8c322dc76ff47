package import ClusterModel
package import WarrenProto

extension TaskHealth {
  package init(wire: Warren_V1_TaskHealth) throws(WarrenError) {
    self.init(
      state: try State(wire: wire.state, default: .starting, field: "TaskHealth.state"), isReady: wire.ready,
      output: wire.output)
    lastLines = wire.lastLines
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_TaskHealth {
    .with {
      $0.state = Warren_V1_HealthState(state)
      $0.ready = isReady
      $0.output = output
      $0.lastLines = lastLines
      $0.restore(unknown)
    }
  }
}
