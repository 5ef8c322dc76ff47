/// A container that the agent found running when it started.
package struct AdoptedContainer: Sendable {
  package var container: TaskContainer
  /// Whether it takes new connections.
  package var isServing: Bool

  package init(_ container: TaskContainer, isServing: Bool) {
    self.container = container
    self.isServing = isServing
  }
}
