import Synchronization

/// Detects when a standby's copies use disk space that the node's services may need.
final class StandbyRoom: Sendable {
  private let root: String
  private let sharesBlocks = Mutex<Bool?>(nil)

  init(root: String) { self.root = root }

  /// How many more bytes a standby may write to this disk, given that it keeps a second copy of `size` bytes.
  func bytes(besideCopyOf size: Int64) throws -> Int64 {
    let isShared = try sharesBlocks.withLock { known in
      let isShared = try known ?? FileContents.supportsReflinks(in: root)
      known = isShared
      return isShared
    }
    return Int64(try CopyRoom(in: root).bytes(besideKeptCopyOf: isShared ? 0 : Int(clamping: size)))
  }
}
