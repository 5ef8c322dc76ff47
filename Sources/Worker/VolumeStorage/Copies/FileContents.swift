import Dispatch
import FileCopy
import Glibc
import Synchronization
import SystemPackage

/// The byte ranges in which one version of a file differs from an earlier one.
struct FilePatch: Sendable {
  var from: FileStamp.Version
  var to: FileStamp.Version
  var ranges: [Range<Int>]
}

/// Copies one file's contents to another file, by a reflink or by writing the blocks that differ. All calls block.
struct FileContents: Sendable {
  // The ioctl FICLONE, which the Glibc module lacks.
  private static let ficlone: UInt = 0x4004_9409

  /// Files of this size or larger are costly to compare in full, so a comparison is avoided where possible.
  static let largeFileBytes = 8 << 20

  private static let blockBytes = 4096
  /// The number of bytes compared at a time. A chunk from each file fits in the CPU cache together.
  private static let chunkBytes = 128 << 10
  private static let segmentBytes = 8 << 20
  private static let mostSegments = 8

  private let original: Inode
  private let copy: Inode
  private let cancellation: ThreadCancellation

  /// `original` and `copy` must be regular files.
  init(of original: Inode, to copy: Inode, cancellation: ThreadCancellation) throws {
    let reading = open(original.path, O_RDONLY | O_CLOEXEC | Inode.noAccessTime)
    self.original = try Inode(reading < 0 && errno == EPERM ? open(original.path, O_RDONLY | O_CLOEXEC) : reading)
    self.copy = try Inode(open(copy.path, O_RDWR | O_CLOEXEC))
    self.cancellation = cancellation
  }

  static func supportsReflinks(in directory: String) throws -> Bool {
    let files = try ["from", "to"].map { name in
      defer { unlink("\(directory)/\(name)") }
      return try Inode(open("\(directory)/\(name)", O_RDWR | O_CREAT | O_CLOEXEC, 0o600))
    }
    return withExtendedLifetime(files) { ioctl(files[1].descriptor, ficlone, files[0].descriptor) == 0 }
  }

  /// - Parameters:
  ///   - ranges: the parts to compare; nil for the whole file.
  ///   - inParallel: whether to compare several segments at once, using the CPU cores that are idle during a freeze.
  func update(only ranges: [Range<Int>]?, inParallel: Bool = false) throws {
    let size = try FileStamp(original).version.size
    if try FileStamp(copy).version.size != size { try Errno.check(ftruncate(copy.descriptor, size)) }
    if size == 0 || ioctl(copy.descriptor, Self.ficlone, original.descriptor) == 0 { return }
    if let ranges {
      for range in ranges { try update(range.clamped(to: 0..<size)) }
      return
    }
    let segments = min(size / Self.segmentBytes, Self.mostSegments)
    if !inParallel || segments < 2 { return try update(0..<size) }
    let length = size / segments / Self.chunkBytes * Self.chunkBytes
    let failure = Mutex<(any Error)?>(nil)
    DispatchQueue.concurrentPerform(iterations: segments) { number in
      let start = number * length
      do { try update(start..<(number == segments - 1 ? size : start + length)) } catch {
        failure.withLock { $0 = error }
      }
    }
    if let error = failure.withLock({ $0 }) { throw error }
  }

  private func update(_ range: Range<Int>) throws {
    let wanted = UnsafeMutableRawPointer.allocate(byteCount: min(range.count, Self.chunkBytes), alignment: 64)
    defer { wanted.deallocate() }
    let present = UnsafeMutableRawPointer.allocate(byteCount: min(range.count, Self.chunkBytes), alignment: 64)
    defer { present.deallocate() }
    var offset = range.lowerBound
    while true {
      try cancellation.check()
      let data = Self.nextData(in: original, from: offset)
      if data > offset { offset = min(data, Self.nextData(in: copy, from: offset)) }
      guard offset < range.upperBound else { return }
      let count = min(Self.chunkBytes, range.upperBound - offset)
      try Self.read(original, into: wanted, count: count, at: offset)
      try Self.read(copy, into: present, count: count, at: offset)
      if memcmp(wanted, present, count) != 0 { try write(wanted, over: present, count: count, at: offset) }
      offset += count
    }
  }

  /// Writes only the blocks that differ, so a sparse file stays sparse.
  private func write(_ wanted: UnsafeRawPointer, over present: UnsafeRawPointer, count: Int, at offset: Int) throws {
    try CopyRoom(on: copy.descriptor).requireReserve()
    var start = 0
    while start < count {
      var end = start
      while end < count, memcmp(wanted + end, present + end, min(Self.blockBytes, count - end)) != 0 {
        end = min(end + Self.blockBytes, count)
      }
      if end > start {
        let bytes = UnsafeRawBufferPointer(start: wanted + start, count: end - start)
        try FileDescriptor(rawValue: copy.descriptor).writeAll(toAbsoluteOffset: Int64(offset + start), bytes)
      }
      start = end + Self.blockBytes
    }
  }

  private static func nextData(in file: Inode, from offset: Int) -> Int {
    let found = lseek(file.descriptor, offset, Inode.seekData)
    if found >= 0 { return found }
    return errno == ENXIO ? .max : offset
  }

  /// Reads `count` bytes, padded with zeros if the file has shrunk. Shrinking changes the file's size and ctime, so the
  /// next copy pass notices and corrects the copy.
  private static func read(_ file: Inode, into buffer: UnsafeMutableRawPointer, count: Int, at offset: Int) throws {
    let done = try file.fill(UnsafeMutableRawBufferPointer(start: buffer, count: count), from: offset)
    memset(buffer + done, 0, count - done)
  }
}
