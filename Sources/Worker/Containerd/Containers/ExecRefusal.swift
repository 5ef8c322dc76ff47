import ClusterModel

/// The OCI runtime could not run a command, although the container is working. As in a shell or `docker exec`, this
/// failure is reported as an exit code and a message on standard error.
struct ExecRefusal: Error, Equatable {
  /// 127: there is no such program; 126: it cannot be run.
  /// https://pubs.opengroup.org/onlinepubs/9799919799/utilities/V3_chap02.html#tag_19_08_02
  let exitCode: Int32
  let words: String

  /// Parses an error message. Returns nil if the container or the runtime is at fault rather than the command.
  ///
  /// - Parameter words: containerd's message, which includes the message of runc or crun: `OCI runtime exec failed:
  ///   exec failed: …: exec: "x": executable file not found in $PATH: unknown`.
  init?(_ words: String) {
    let text = words.lowercased()
    guard text.contains("oci runtime exec failed") else { return nil }
    let cannotRun = [
      "permission denied", "is a directory", "not a directory", "exec format error", "chdir", "cwd",
      "operation not permitted",
    ]
    let missing = ["executable file", "no such file or directory"]
    if cannotRun.contains(where: text.contains) {
      exitCode = 126
    } else if missing.contains(where: text.contains) {
      exitCode = 127
    } else {
      return nil
    }
    let message = words.hasSuffix(": unknown") ? String(words.dropLast(": unknown".count)) : words
    self.words = WarrenError.withoutArguments(message)
  }

  /// The refusal in the form of a command's output: the message, then the exit code.
  var output: AsyncThrowingStream<ExecOutput, any Error> {
    AsyncThrowingStream { continuation in
      continuation.yield(.stderr(Array("\(words)\n".utf8)))
      continuation.yield(.exit(exitCode))
      continuation.finish()
    }
  }
}
