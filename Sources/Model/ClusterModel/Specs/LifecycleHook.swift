/// A command that runs in a container after the container starts, or before it gets its stop signal. Empty fields, such
/// as `user`, default to the container's settings. A step of `preStart` has a container of its own.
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
  /// The further settings of a step of `preStart`. Nil means the service's.
  package var settings: StepSettings?

  package init(command: [String]) { self.command = command }

  var texts: [String] { command + env + [user, workingDirectory, image] + (settings?.texts ?? []) }
}

/// The settings in which a step of `preStart` may differ from its service, beside those that every hook has.
package struct StepSettings: Hashable, Sendable {
  package var entrypoint: [String]?
  package var isPrivileged = false
  package var readOnly = false
  package var capAdd: [String] = []
  package var capDrop: [String] = []
  package var groups: [String] = []
  package var limits = Resources()

  package init() {}

  package init(of task: TaskSpec) {
    entrypoint = task.container.entrypoint
    isPrivileged = task.container.options.isPrivileged
    readOnly = task.container.readOnly
    capAdd = task.container.capAdd
    capDrop = task.container.capDrop
    groups = task.container.options.groups
    limits = task.limits
  }

  package func apply(to task: inout TaskSpec) {
    task.container.entrypoint = entrypoint
    task.container.options.isPrivileged = isPrivileged
    task.container.readOnly = readOnly
    task.container.capAdd = capAdd
    task.container.capDrop = capDrop
    task.container.options.groups = groups
    // The service's limit of memory with swap may be below the step's limit of memory.
    if limits.memoryBytes != task.limits.memoryBytes { task.container.options.memorySwapBytes = 0 }
    task.limits = limits
  }

  fileprivate var texts: [String] { (entrypoint ?? []) + capAdd + capDrop + groups }
}
