package import ClusterModel
import GRDB

extension LogLocation {
  /// Runs database work, and translates SQLite's errors into `WarrenError`s that say what to do.
  func translating<Result>(_ body: () throws -> Result) throws(WarrenError) -> Result {
    do { return try body() } catch { throw error as? WarrenError ?? describe(error) }
  }

  package var full: WarrenError {
    WarrenError(
      .resourceExhausted,
      "the disk that holds \(directory) is full; nothing was stored; free some space, which 'warren df' helps to find")
  }

  func describe(_ error: any Error) -> WarrenError {
    switch (error as? DatabaseError)?.resultCode {
    case .SQLITE_FULL?:
      full
    case .SQLITE_CORRUPT?, .SQLITE_NOTADB?, .SQLITE_MISMATCH?, .SQLITE_ERROR?:
      damage("SQLite cannot read it.", cause: error)
    case .SQLITE_BUSY?, .SQLITE_LOCKED?:
      WarrenError(
        .failedPrecondition, "\(database) is in use by another program. Close that one and start again.", cause: error)
    case .SQLITE_CANTOPEN?, .SQLITE_READONLY?, .SQLITE_PERM?, .SQLITE_AUTH?:
      WarrenError(
        .failedPrecondition,
        "Cannot open \(database) for writing. Check who owns it, its permissions and the file system.", cause: error)
    case .SQLITE_IOERR?:
      WarrenError(
        .internalError,
        "Reading, writing or syncing \(database) failed, so it is unknown what is on the disk. This process must end; check the disk (dmesg), then start it again.",
        cause: error)
    default:
      WarrenError(
        .internalError, "The database \(database) failed. Start again; if it happens again, report it.", cause: error)
    }
  }
}
