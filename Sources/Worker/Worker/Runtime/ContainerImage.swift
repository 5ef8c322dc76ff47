package import Containerd

/// The image of a container that is about to be created.
package struct ContainerImage: Sendable {
  /// Runs `body` with the host path of a directory in the image, or with nil if the image has no such directory.
  package typealias WithDirectory =
    @Sendable (_ path: String, _ body: @Sendable (String?) async throws -> Void) async throws -> Void

  package var prepared: PreparedImage
  /// Gives access to the image's directories. It may be called only before the container is created.
  package var withDirectory: WithDirectory

  package init(_ prepared: PreparedImage, withDirectory: @escaping WithDirectory) {
    self.prepared = prepared
    self.withDirectory = withDirectory
  }
}
