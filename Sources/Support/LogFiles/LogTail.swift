import CLinux
import CLogWriter
import Glibc

/// Lists a container's log files, and finds where their last lines begin.
enum LogTail {
  struct File: Equatable {
    /// The number in the file's name; 0 for the current file. Rotation changes it, so files are identified by inode.
    var index: Int
    var inode: UInt64
  }

  struct Position: Equatable {
    var inode: UInt64
    var offset: Int
  }

  private static let chunk = 64 << 10

  /// The path that `CLogWriter` gives the file with this index.
  static func path(_ directory: String, _ index: Int) -> String {
    directory + "/container.log" + (index == 0 ? "" : ".\(index)")
  }

  /// Returns a consistent list of the log files, oldest first.
  static func files(_ directory: String) -> [File] {
    // A rotation may rename files during a scan. It only raises their numbers, so two equal scans rule that out.
    var previous = scan(directory)
    while true {
      let current = scan(directory)
      if current == previous { return current.reversed() }
      previous = current
    }
  }

  private static func scan(_ directory: String) -> [File] {
    var result: [File] = []
    var index = 0
    // Continue past a single missing file number, because a rotation leaves a gap while it renames the files.
    while index <= (result.last?.index ?? -1) + 2 {
      var file = clinux_file()
      if clinux_stat(path(directory, index), &file) { result.append(File(index: index, inode: file.inode)) }
      index += 1
    }
    return result
  }

  /// Opens the log file with this inode, whatever its name is now. Returns nil if a rotation has removed it.
  static func open(_ directory: String, inode: UInt64) -> Int32? {
    while let file = files(directory).first(where: { $0.inode == inode }) {
      let descriptor = Glibc.open(path(directory, file.index), O_RDONLY | O_CLOEXEC)
      guard descriptor >= 0 else {
        if errno == ENOENT { continue }
        return nil
      }
      var opened = clinux_file()
      if !clinux_fstat(descriptor, &opened) || opened.inode == inode { return descriptor }
      close(descriptor)
    }
    return nil
  }

  /// Where the last `lines` lines start. A line cut into several records counts once.
  /// - Parameter end: where the log counts as ended; nil for its real end.
  static func position(directory: String, lines: Int, before end: Position? = nil) -> Position? {
    var missing = lines
    var result: Position?
    for file in files(directory).reversed().drop(while: { end != nil && $0.inode != end?.inode }) {
      guard let descriptor = open(directory, inode: file.inode) else { continue }
      defer { close(descriptor) }
      let size = file.inode == end?.inode ? end?.offset ?? 0 : Int(lseek(descriptor, 0, SEEK_END))
      let (offset, isEnough) = offset(descriptor, size: size, missing: &missing)
      result = Position(inode: file.inode, offset: offset)
      if isEnough { break }
    }
    return result
  }

  /// Counts `missing` lines backwards from the end of the file, and returns the offset at which those lines begin.
  private static func offset(_ descriptor: Int32, size: Int, missing: inout Int) -> (offset: Int, isEnough: Bool) {
    var buffer = [UInt8](repeating: 0, count: chunk)
    var following = size
    var end = size
    while end > 0 {
      let start = max(0, end - chunk)
      guard pread(descriptor, &buffer, end - start, off_t(start)) == end - start else { break }
      for index in stride(from: end - start - 1, through: 0, by: -1)
      where start + index == 0 || buffer[index] == UInt8(ascii: "\n") {
        let record = start + index == 0 && buffer[index] != UInt8(ascii: "\n") ? 0 : start + index + 1
        if record < size, completesLine(descriptor, record) {
          if missing == 0 { return (following, true) }
          missing -= 1
        }
        following = record
      }
      end = start
    }
    return (0, false)
  }

  private static func completesLine(_ descriptor: Int32, _ record: Int) -> Bool {
    var tag: UInt8 = 0
    return pread(descriptor, &tag, 1, off_t(record + LOG_TAG_OFFSET)) == 1 && tag == UInt8(ascii: "F")
  }
}
