import FileCopy
import SystemPackage

/// Selects FileCopy's `Inode`, because SystemPackage has a type of the same name.
typealias Inode = FileCopy.Inode

extension Inode {
  /// Glibc's module lacks `O_NOATIME`.
  static let noAccessTime: Int32 = 0o1_000_000
  /// Glibc's module lacks `SEEK_DATA`.
  static let seekData: Int32 = 3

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
