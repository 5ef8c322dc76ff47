import Foundation

/// Replaces a file durably and atomically: after a failure or a crash it has the old or the new contents. Blocks.
func replaceFile(_ path: String, with contents: Data) throws {
  let temporary = "\(path).new"
  defer { unlink(temporary) }
  try contents.write(to: URL(filePath: temporary))
  try VolumeDirectories.syncBlocking([temporary])
  guard rename(temporary, path) == 0 else { throw POSIXError.last }
  try VolumeDirectories.syncBlocking([URL(filePath: path).deletingLastPathComponent().path])
}
