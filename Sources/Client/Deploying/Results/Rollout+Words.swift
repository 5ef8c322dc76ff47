import ClusterModel
import WarrenAPI
package import WarrenProto

extension Warren_V1_Rollout {
  /// The rollout's state in words, such as `update paused`.
  package var words: String {
    let isRollback = kind == .rollback
    return switch state {
    case .completed: "current"
    case .paused: isRollback ? "rollback paused" : "update paused"
    case .staged: "update staged"
    case .promoted: "current, promoted"
    default: isRollback ? "rolling back" : "updating"
    }
  }

  package var progressWord: String {
    switch state {
    case .staged: "staged"
    case .promoted: "promoted"
    default: "completed"
    }
  }
}

extension Warren_V1_Service {
  /// Tells the user which commands can follow in a staged or promoted rollout; empty in any other state.
  package var whatNext: String {
    let name = spec.name
    switch rollout.state {
    case .staged:
      return
        "  Staged: \(rollout.message)\n  Next: 'warren service promote \(name)', or undo with 'warren service rollback \(name)'\n"
    case .promoted:
      let keep = DurationText.format(Duration(wire: rollout.keep))
      return
        "  The tasks of revision \(rollout.fromRevision) are kept aside for \(keep); 'warren service rollback \(name)' returns to them\n"
    default: return ""
    }
  }
}
