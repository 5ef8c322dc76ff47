import SwiftProtobuf
import WarrenAPI
import WarrenProto

/// The settings that should be the same on all managers. A worker receives them when it is promoted.
package struct CommonSettings: Sendable {
  /// How long a node may be silent before it counts as down.
  package var nodeDown: Duration
  /// `lan` or `wan`.
  package var raftProfile: String

  package init(nodeDown: Duration, raftProfile: String) {
    self.nodeDown = nodeDown
    self.raftProfile = raftProfile
  }

  var wire: Warren_V1_CommonSettings {
    .with {
      $0.nodeDown = nodeDown.wire
      $0.raftProfile = raftProfile
    }
  }
}
