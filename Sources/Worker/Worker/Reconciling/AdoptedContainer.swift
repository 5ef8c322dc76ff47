/// A container that the agent found running when it started.
package struct AdoptedContainer: Sendable {
  package var container: TaskContainer
  package var isServing: Bool
}
