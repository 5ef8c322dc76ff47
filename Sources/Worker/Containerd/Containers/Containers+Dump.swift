package import ClusterModel

extension Containers {
  /// The exec id of every database dump command. It is fixed, so that a restarted daemon can find a running dump.
  static let dumpID = "dump"

  /// Runs a dump command, whose output must not be truncated. A container can run only one dump at a time.
  /// - Returns: nil if the container is not running.
  package func dump(in id: String, _ arguments: [String]) async throws -> AsyncThrowingStream<ExecOutput, any Error>? {
    guard try await process(id)?.status == .running else { return nil }
    await endDump(in: id)
    return try await exec(
      in: id, ExecCommand(arguments: arguments), input: AsyncStream { $0.finish() }, ownName: Self.dumpID)
  }

  /// Kills a dump command whose reader is gone. The command would otherwise hold its database locks for ever.
  package func endDump(in id: String) async {
    let directory = "\(configuration.runDirectory)/exec/\(Identifier<ExecCommand>.random())"
    guard let fifos = try? ExecFIFOs(directory: directory, hasErrorStream: false) else { return }
    let dump = ExecProcess(
      containers: self, containerID: id, execID: Self.dumpID, hasTerminal: false, ownName: Self.dumpID, fifos: fifos)
    do { await dump.abort(try await dump.startedPID() ?? 0) } catch { fifos.remove() }
  }
}
