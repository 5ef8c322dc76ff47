/// A container that is about to be created.
package struct ContainerRequest: Sendable {
  package var container: TaskContainer
  /// The inputs that earlier reconcilers have prepared.
  package var inputs = ContainerInputs()
  /// Reports what the task is waiting for. An empty string clears the message.
  package var progress: @Sendable (String) -> Void
}
