package struct FileOwner: Hashable, Sendable {
  var uid: UInt32
  var gid: UInt32

  package init(uid: UInt32, gid: UInt32) {
    self.uid = uid
    self.gid = gid
  }
}
