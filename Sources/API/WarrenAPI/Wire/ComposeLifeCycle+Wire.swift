package import ClusterModel
package import WarrenProto

extension ComposeLifeCycle {
  package init(wire: Warren_V1_ComposeLifeCycle) {
    self.init()
    allowsNewPrivileges = wire.allowNewPrivileges
    statesRestart = wire.statesRestart
    hostname = wire.hostname
    linked = wire.linked
  }

  package var wire: Warren_V1_ComposeLifeCycle {
    .with {
      $0.allowNewPrivileges = allowsNewPrivileges
      $0.statesRestart = statesRestart
      $0.hostname = hostname
      $0.linked = linked
    }
  }
}
