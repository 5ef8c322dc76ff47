/// Marks an error as being about an image that was built for another platform.
package struct PlatformMismatch: Error, CustomStringConvertible {
  package init() {}

  package var description: String { "the image is for another platform" }
}
