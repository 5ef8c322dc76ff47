import ClusterModel
import Foundation

/// Remembers the mount points below a copied path, so that a later backup fails if one of them is no longer mounted.
struct InnerMounts {
  /// The file that lists the mount points, separated by NUL. It is stored beside the path's `PathNotes` file rather
  /// than in the copy, because copies may be deleted.
  let file: String
  private let directory: String

  init(of id: String, in directories: VolumeDirectories) throws {
    file = "\(try PathNotes(directories: directories).file(id)).mounts"
    directory = directories.notesRoot
  }

  /// Records the current mount points. Blocks.
  /// - Throws: `dataLoss` when an earlier mount point has become an empty directory.
  func check(below path: String) throws {
    let bytes = FileManager.default.contents(atPath: file) ?? Data()
    let noted = bytes.split(separator: 0).map { String(decoding: $0, as: UTF8.self) }
    // Open the directories before reading the mount table, because opening them triggers any automounter.
    let empty = noted.filter { $0.isWithin(path) && (try? firstNames(1, in: $0))?.isEmpty == true }
    let present = try MountTable.current().mountPoints.filter { $0 != path && $0.isWithin(path) }.sorted()
    if let gone = empty.first(where: { !present.contains($0) }) {
      throw WarrenError(
        .dataLoss,
        "\(gone) was a mount point and is empty; mount its disk, or remove that directory to back up without it")
    }
    guard present != noted else { return }
    // Ignore write errors, because a full disk must not prevent a backup. The next backup retries the write.
    mkdir(directory, 0o700)
    try? replaceFile(file, with: Data(present.joined(separator: "\0").utf8))
  }
}
