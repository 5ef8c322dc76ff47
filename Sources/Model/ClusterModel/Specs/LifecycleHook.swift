/// A command that runs in a container after its start or before its stop signal. An empty field keeps the container's
/// value.
package struct LifecycleHook: Hashable, Sendable {
  package var command: [String]
  package var user = ""
  package var workingDirectory = ""
  /// Environment variables as `KEY=VALUE`, which are added to the container's.
  package var env: [String] = []
  /// Whether the command gets all capabilities.
  package var isPrivileged = false

  package init(command: [String]) { self.command = command }

  var texts: [String] { command + env + [user, workingDirectory] }
}
