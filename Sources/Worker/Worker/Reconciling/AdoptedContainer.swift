/// A container that the agent found running when it started.
package struct AdoptedContainer: Sendable {
  package var container: TaskContainer
  /// Whether the container takes new connections.
  package var isServing: Bool
}
