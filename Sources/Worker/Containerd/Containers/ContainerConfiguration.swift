package import LogFiles

package struct ContainerConfiguration: Sendable {
  /// Absolute path of the program that writes containers' output: Warren itself (see `LogDriver`).
  package var logDriver: String
  package var logLimits = LogLimits()
  /// A tmpfs directory for the FIFOs of exec commands, created if missing. `Containers.cleanUp` removes stale FIFOs.
  package var runDirectory: String
  package var runtime = "io.containerd.runc.v2"
  /// The OCI runtime's program, such as `crun`; nil means runc.
  package var runtimeBinary: String?

  package init(logDriver: String, runDirectory: String) {
    self.logDriver = logDriver
    self.runDirectory = runDirectory
  }
}
