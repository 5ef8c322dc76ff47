package import ClusterModel
import Glibc
import Synchronization
import SystemPackage

/// Unpacks a tar archive by the path rules of `docker cp`. https://docs.docker.com/reference/cli/docker/container/cp/
package struct TreeExtractor: Sendable {
  package enum Ownership: Sendable {
    case caller
    case archive
    case fixed(FileOwner)
  }

  /// Flushes the file system of a directory. It may block.
  package typealias Flush = @Sendable (String) throws -> Void

  private let destination: CopyDestination
  private let place: String
  /// The name that the copy gets at the destination; nil if the destination is an existing directory.
  private let newName: RawPath?
  private var scanner = TarScanner(for: .copy)
  private var writer: TreeWriter
  /// The path of the current member, for error messages.
  private var lastPath: [RawPath] = []

  /// - Parameter flush: called at the end for each file system written to, and before many files are replaced.
  /// - Throws: if the archive could not be written completely. No file is left partly written.
  package static func extract(
    _ archive: ArchiveSource, to destination: CopyDestination, in root: FileRoot, ownership: Ownership,
    flush: Flush? = nil
  ) async throws {
    try await BlockingExecutor.run {
      let extractor = Mutex(try TreeExtractor(destination, in: root, ownership, flush))
      do {
        try await archive { piece in try extractor.withLock { try $0.take(piece) } }
        try Task.checkCancellation()
        try extractor.withLock { try $0.finish(flush) }
      } catch {
        extractor.withLock { try? $0.writer.finish() }
        throw error
      }
    }
  }

  private init(_ destination: CopyDestination, in root: FileRoot, _ ownership: Ownership, _ flush: Flush?) throws {
    self.destination = destination
    place = root.place
    let location = try Self.locate(destination, in: root)
    let directory = location.inode?.kind == .directory ? location.inode : nil
    newName = directory == nil ? location.name : nil
    writer = TreeWriter(top: directory ?? location.parent, ownership: ownership, flush: flush)
  }

  private static func locate(_ destination: CopyDestination, in root: FileRoot) throws -> FileRoot.Location {
    let action = "write \(destination.path.quoted) \(root.place)"
    do {
      let location = try root.locate(destination.path, followsLink: root.isContainer)
      switch location.inode?.kind {
      case .directory: break
      // Do not follow a link: an earlier copy may have created it, with a target chosen by the container.
      case .symbolicLink:
        throw WarrenError(
          .failedPrecondition, "cannot \(action); it is a link; name its target, or add / if that is a directory")
      case .file: if destination.sourceName == nil { throw Errno.notDirectory }
      case nil: if destination.sourceName == nil { throw Errno.noSuchFileOrDirectory }
      default: throw Errno.notSupported
      }
      return location
    } catch let error as Errno { throw error.failure(to: action) }
  }

  private mutating func take(_ piece: [UInt8]) throws {
    do {
      for event in try scanner.events(in: piece) {
        try Task.checkCancellation()
        switch event {
        case .member(let member): try add(member)
        case .content(let bytes): try writer.write(bytes)
        }
      }
    } catch let error as Errno { throw failure(error) }
  }

  private mutating func add(_ member: TarMember) throws {
    lastPath = try path(of: member.name)
    if member.kind == .other {
      throw ArchiveUse.copy.badArchive(
        "has the device or sparse file \(member.name.text.quoted)", "make it without devices and without --sparse")
    }
    let isRenamedFile = newName != nil && lastPath.count == 1 && member.kind != .directory
    if isRenamedFile, destination.path.hasSuffix("/") { throw Errno.noSuchFileOrDirectory }
    try writer.add(member, at: lastPath, original: member.kind == .hardLink ? try path(of: member.link) : [])
  }

  /// Returns a member's path below the writer's top directory. Names outside the requested source are refused.
  private func path(of name: RawPath) throws -> [RawPath] {
    if name.count > 1 << 16 { throw Errno.fileNameTooLong }
    let path = name.components.filter { $0 != .dot }
    let source = RawPath((destination.sourceName ?? ".").utf8).components.filter { $0 != .dot }
    guard path.starts(with: source), !path.contains(.dotDot), !name.contains(0) else {
      throw ArchiveUse.copy.badArchive(
        "has \(name.text.quoted), which is outside the destination", "check the command that made it")
    }
    guard let newName else { return path }
    return [newName] + path.dropFirst(source.count)
  }

  private mutating func finish(_ flush: Flush?) throws {
    _ = try scanner.finish()
    lastPath = []
    do {
      try writer.finish()
      for directory in writer.fileSystems.values { try flush?(directory.path) }
    } catch let error as Errno { throw failure(error) }
  }

  private func failure(_ error: Errno) -> WarrenError {
    let below = lastPath.dropFirst(newName == nil ? 0 : 1).map(\.text).joined(separator: "/")
    let separator = below.isEmpty || destination.path.hasSuffix("/") ? "" : "/"
    return error.failure(to: "write \((destination.path + separator + below).quoted) \(place)")
  }
}
