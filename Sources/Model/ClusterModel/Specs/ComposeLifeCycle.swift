/// The settings that Compose's life cycle gives a service. The stack decides whether the service has that life cycle,
/// so a client sends them beside the spec.
package struct ComposeLifeCycle: Hashable, Sendable {
  package var allowsNewPrivileges = true
  package var statesRestart = false
  /// The host name of the node or the service whose network this one shares; empty if it has its own network.
  package var hostname = ""
  /// The services that `links` make this one start after.
  package var linked: [String] = []

  package init() {}
}

extension ServiceSpec {
  package mutating func follow(_ lifeCycle: ComposeLifeCycle) {
    task.container.options.keepsFiles = true
    task.container.allowNewPrivileges = lifeCycle.allowsNewPrivileges
    if task.container.hostname.isEmpty { task.container.hostname = lifeCycle.hostname }
    if !lifeCycle.statesRestart, task.restart.condition == .any { task.restart.condition = .onFailure }
    for name in lifeCycle.linked where !startsAfter.contains(name) {
      startsAfter.append(name)
      startsAfterStart.append(name)
      restartsWith.append(name)
    }
  }
}
