/// A command that runs in a container after the container starts, or before it gets its stop signal. Empty fields, such
/// as `user`, default to the container's settings. A step of `preStart` has a container of its own, in which they
/// default to the image's settings.
package struct LifecycleHook: Hashable, Sendable {
  package var command: [String]
  package var user = ""
  package var workingDirectory = ""
  /// Environment variables as `KEY=VALUE`, which are added to the container's.
  package var env: [String] = []
  /// Whether the command gets all capabilities.
  package var isPrivileged = false
  /// The image of a step of `preStart`. Empty means the service's image.
  package var image = ""

  package init(command: [String]) { self.command = command }

  var texts: [String] { command + env + [user, workingDirectory, image] }
}
