package import ClusterModel
import Foundation

/// Reads the files that `-f` names: a file, all YAML and JSON files of a directory, or `-` for standard input.
package enum ApplyFiles {
  /// The size limit for one file, and for all files together. It is far above what one transaction can store.
  static let mostBytes = 4 << 20
  private static let mostFiles = 1000
  private static let endings = [".yaml", ".yml", ".json"]

  package static func read(_ paths: [String]) throws(WarrenError) -> [DocumentSource] {
    var sources: [DocumentSource] = []
    if paths.count(where: { $0 == "-" }) > 1 {
      throw WarrenError(.invalidArgument, "-f - is given twice; standard input can be read once; leave one out")
    }
    for path in paths {
      for file in try files(at: path) { sources.append(try source(file)) }
      if sources.reduce(0, { $0 + $1.text.utf8.count }) > mostBytes {
        throw WarrenError(
          .invalidArgument,
          "\(path) exceeds the total size limit of \(ByteCount.text(Int64(mostBytes))); apply fewer at once")
      }
    }
    return sources
  }

  /// Reads a file, or returns nil if it does not exist.
  package static func bytes(of path: String) throws(WarrenError) -> [UInt8]? {
    let name = path == "-" ? DocumentSource.standardInput : path
    let bytes: [UInt8]
    do { bytes = try InputFile.read(path == "-" ? nil : path, upTo: mostBytes + 1) } catch {
      if error.code == ENOENT { return nil }
      if error.code == EISDIR { throw WarrenError(.invalidArgument, "\(name) is a directory; name a file") }
      throw WarrenError(.invalidArgument, "\(name) cannot be read; \(error.reason); check its permissions")
    }
    if bytes.count <= mostBytes { return bytes }
    throw WarrenError(
      .invalidArgument, "\(name) is too large; at most \(ByteCount.text(Int64(mostBytes))) are read; divide it")
  }

  /// Decodes UTF-8, or UTF-16 with a byte order mark, as PowerShell writes it.
  package static func text(_ bytes: [UInt8], of name: String) throws(WarrenError) -> String {
    let isUTF16 = bytes.starts(with: [0xFF, 0xFE]) || bytes.starts(with: [0xFE, 0xFF])
    guard var text = isUTF16 ? String(bytes: bytes, encoding: .utf16) : String(validating: bytes, as: UTF8.self) else {
      throw WarrenError(.invalidArgument, "\(name) is not UTF-8 text; save it as UTF-8")
    }
    if text.unicodeScalars.first == "\u{FEFF}" { text.unicodeScalars.removeFirst() }
    return text
  }

  /// Returns a path's directory. `NSString.deletingLastPathComponent` traps on a one-character path such as `-`.
  package static func directory(of path: String) -> String {
    guard let slash = path.lastIndex(of: "/") else { return "." }
    return slash == path.startIndex ? "/" : String(path[..<slash])
  }

  static func isDirectory(_ path: String) -> Bool {
    var isDirectory: ObjCBool = false
    return FileManager.default.fileExists(atPath: path, isDirectory: &isDirectory) && isDirectory.boolValue
  }

  private static func source(_ path: String) throws(WarrenError) -> DocumentSource {
    guard let bytes = try bytes(of: path) else {
      throw WarrenError(.invalidArgument, "\(path) does not exist; give a file, a directory, or - for standard input")
    }
    let name = path == "-" ? DocumentSource.standardInput : path
    return DocumentSource(name: name, directory: directory(of: path), text: try text(bytes, of: name))
  }

  /// Returns the path itself or, for a directory, its non-hidden YAML and JSON files, sorted by name.
  private static func files(at path: String) throws(WarrenError) -> [String] {
    guard path != "-", isDirectory(path) else { return [path] }
    let names: [String]
    do { names = try FileManager.default.contentsOfDirectory(atPath: path) } catch {
      throw WarrenError(
        .invalidArgument, "the directory \(path) cannot be read; \(error.localizedDescription); check its permissions")
    }
    let chosen = names.filter { name in !name.hasPrefix(".") && endings.contains { name.lowercased().hasSuffix($0) } }
      .sorted()
    if chosen.isEmpty {
      throw WarrenError(
        .invalidArgument,
        "the directory \(path) has no file to apply; its names must end with \(endings.joined(separator: ", "))")
    }
    if chosen.count > mostFiles {
      throw WarrenError(
        .invalidArgument, "the directory \(path) has \(chosen.count) files; at most \(mostFiles) are read")
    }
    return chosen.map { path.hasSuffix("/") ? path + $0 : "\(path)/\($0)" }
  }
}
