package import ClusterModel

/// Gives backups the data of this node in a form that can be read while its services run.
///
/// What a method passes to `body` is valid until that returns.
package protocol DataCopying: Sendable {
  /// Copies all of `group` as it is at one moment. The containers that write to it are frozen for the last step.
  /// - Parameter comparingSince: the files that were copied from then on are compared with the data; nil for all.
  /// - Throws: `dataLoss` when data is missing, `resourceExhausted` without room for the copy, and `deadlineExceeded`
  ///   when `maxFreeze` is not enough.
  func withCopy<Value: Sendable>(
    of group: [CopiedData], maxFreeze: Duration, comparingSince: Timestamp?,
    _ body: @Sendable (DataCopy) async throws -> Value
  ) async throws -> Value

  /// Runs a command in a task that mounts the data, with no time limit. `body` gets the file with its standard output,
  /// and is called only if it exits with 0.
  /// - Parameter service: the name of that task's service; nil for any.
  /// - Throws: `notFound` when no such task runs.
  func withDump<Value: Sendable>(
    of data: CopiedData, command: [String], service: String?,
    _ body: @Sendable (_ file: String) async throws -> Value
  ) async throws -> Value

  /// Passes the path of the data itself, which may change while it is read.
  func withLiveData<Value: Sendable>(
    of data: CopiedData, _ body: @Sendable (_ path: String) async throws -> Value
  ) async throws -> Value

  /// Names the data that will be copied again. Its copies are kept, so that only changes need to be copied.
  func keepCopies(of dataIDs: Set<String>) async
}
