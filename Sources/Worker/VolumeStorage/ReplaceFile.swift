import Foundation

/// Blocks until the new contents are on the disk. After a failure or a crash the file is the old one or the new one.
func replaceFile(_ path: String, with contents: Data) throws {
  let temporary = "\(path).new"
  defer { unlink(temporary) }
  try contents.write(to: URL(filePath: temporary))
  try VolumeDirectories.syncBlocking([temporary])
  guard rename(temporary, path) == 0 else { throw POSIXError.last }
  try VolumeDirectories.syncBlocking([URL(filePath: path).deletingLastPathComponent().path])
}
