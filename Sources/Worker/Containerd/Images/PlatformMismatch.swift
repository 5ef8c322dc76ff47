/// The cause of errors about images that are built for another platform.
package struct PlatformMismatch: Error, CustomStringConvertible {
  package init() {}

  package var description: String { "the image is for another platform" }
}
