import FileCopy
import Glibc
import SystemPackage

/// Selects FileCopy's `Inode`, because SystemPackage has a type of the same name.
typealias Inode = FileCopy.Inode

extension Inode {
  /// Glibc's module lacks `O_NOATIME`.
  static let noAccessTime: Int32 = 0o1_000_000
  /// Glibc's module lacks `SEEK_DATA`.
  static let seekData: Int32 = 3

  func entry(named name: String) throws -> Inode? { try entry(RawPath(name.utf8)) }

  /// Opens a directory below this one. It follows no link, and refuses names that would lead elsewhere.
  func directory(at names: [String]) throws -> Inode {
    try names.reduce(self) { parent, name in
      guard name != "..", !name.utf8.contains(UInt8(ascii: "/")), !name.utf8.contains(0),
        let entry = try parent.entry(named: name), try FileStamp(entry).type == S_IFDIR
      else { throw Errno.notDirectory }
      return entry
    }
  }

  /// Reads until the buffer is full or the file ends. It blocks.
  /// - Returns: how many bytes it has read.
  func fill(_ buffer: UnsafeMutableRawBufferPointer, from offset: Int) throws -> Int {
    var done = 0
    while done < buffer.count {
      let rest = UnsafeMutableRawBufferPointer(rebasing: buffer.dropFirst(done))
      let got = try FileDescriptor(rawValue: descriptor).read(fromAbsoluteOffset: Int64(offset + done), into: rest)
      if got == 0 { break }
      done += got
    }
    return done
  }
}
