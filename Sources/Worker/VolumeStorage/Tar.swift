import ClusterModel

/// Archives of directories, by GNU tar.
enum Tar {
  static let exact = ["--numeric-owner", "--xattrs", "--xattrs-include=*", "--blocking-factor=128"]

  /// - Parameter mayChange: whether to accept tar's exit status 1, which means that a file changed while it was read.
  static func archive(_ directory: String, mayChange: Bool, to write: ArchiveWriter) async throws {
    try await Program.run(
      "tar", ["--create", "--file=-", "--format=posix", "--sparse", "--directory", directory] + exact + ["."],
      to: "read the volume",
      tolerating: mayChange ? 1 : 0, output: write)
  }

  /// A checksum of the directory's archive. It ignores holes, times and extended attributes, which vary by file system.
  static func checksum(of directory: String) async throws -> String {
    let format = [
      "--format=gnu", "--sort=name", "--numeric-owner", "--mtime=@0", "--blocking-factor=128",
      "--use-compress-program=cksum",
    ]
    return try await Program.text(
      "tar", ["--create", "--file=-", "--directory", directory] + format + ["."], to: "verify the volume")
  }
}
