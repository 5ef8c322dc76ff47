/// An error that tells the user what is wrong with an image reference, a digest, a manifest or a platform.
package struct OCIError: Error, Hashable, Sendable, CustomStringConvertible {
  package let message: String

  package init(_ message: String) { self.message = message }

  package var description: String { message }
}

extension String {
  /// The text cut to 80 characters, so that an error which quotes outside input stays readable.
  var clipped: String { count <= 80 ? self : prefix(77) + "..." }
}
