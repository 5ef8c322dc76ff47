import Raft

/// The running process of a member: the Raft state that a crash loses.
///
/// The helpers take the `RawNode` as `inout`, because reading a property of the stored struct would copy all of it and
/// slow the simulator down.
final class MemberProcess {
  var raft: RawNode
  private(set) var hardState: HardState
  private(set) var softState: SoftState

  init(_ raft: RawNode) {
    self.raft = raft
    hardState = raft.hardState
    softState = raft.softState
  }

  var hasReady: Bool { Self.hasReady(&raft) }
  var log: RaftLog { raft.log }
  var configuration: ConfigurationState { raft.configuration.state }

  /// Refreshes the cached hard and soft state. Returns whether either had changed.
  func look() -> Bool { Self.look(&raft, &hardState, &softState) }

  private static func hasReady(_ raft: inout RawNode) -> Bool { raft.hasReady }

  private static func look(_ raft: inout RawNode, _ hardState: inout HardState, _ softState: inout SoftState) -> Bool {
    let (newHardState, newSoftState) = (raft.hardState, raft.softState)
    guard newHardState != hardState || newSoftState != softState else { return false }
    (hardState, softState) = (newHardState, newSoftState)
    return true
  }
}
