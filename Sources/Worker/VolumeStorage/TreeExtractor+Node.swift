package import ClusterModel
package import FileCopy

extension TreeExtractor {
  /// Extracts an archive in any format that a volume's import accepts, and returns when the files are on disk.
  package static func extractDurably(
    _ archive: @escaping ArchiveSource, to destination: CopyDestination, in root: FileRoot, ownership: Ownership
  ) async throws {
    try await Tar.decompressing(archive, for: .copy) { plain in
      try await extract(plain, to: destination, in: root, ownership: ownership, flush: flushFileSystem)
    }
  }
}
